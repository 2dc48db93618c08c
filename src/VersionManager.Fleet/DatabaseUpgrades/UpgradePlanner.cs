using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.DatabaseUpgrades;

internal enum UpgradeStep
{
    /// <summary>Cancels a switch away from the wanted version.</summary>
    Abort,

    InstallDaemon,

    /// <summary>Gives the temporary daemons of a cluster one fleet key, and then opens their port.</summary>
    JoinFleet,

    /// <summary>Stores the plan and the wanted version's release on the node, and takes the server over.</summary>
    Import,

    /// <summary>Starts a service's new version in a shadow, on a copy of the data.</summary>
    Trial,

    /// <summary>Starts the wanted version without clients.</summary>
    Start,

    /// <summary>Has a service's hook form the new cluster.</summary>
    Form,

    /// <summary>Copies and verifies the data, and moves the clients.</summary>
    Switch,

    /// <summary>Checks that a service's clients have come back.</summary>
    Watch,

    /// <summary>Stops the imported version, whose programs or memory are needed. It can be started again.</summary>
    StopOld,

    /// <summary>Deletes the copy, because the imported version has the clients and all writes.</summary>
    Discard,

    Export,

    /// <summary>Removes the grants and settings of applications that no longer have a server.</summary>
    CleanUp,

    RemoveDaemon,
}

/// <summary>Decides which steps lead from the state of a server's hosts to the wanted version.</summary>
/// <remarks>Each step is taken on all hosts that need it before the next begins.</remarks>
internal static class UpgradePlanner
{
    /// <summary>The steps for a server that the hosts run themselves.</summary>
    public static IEnumerable<UpgradeStep> Begin(HostState[] hosts, DatabaseUpgradePlan plan, bool keepRollback)
    {
        if (plan.Release is null)
            return Remove(hosts, ending: null);
        UpgradeStep[] switching =
        [
            .. When(hosts.Any(host => host.Daemon == DaemonState.Absent), UpgradeStep.InstallDaemon),
            .. When(hosts is [{ Daemon: not DaemonState.Permanent }, _, ..], UpgradeStep.JoinFleet),
            UpgradeStep.Import,
            .. When(plan.Service is { UsesHooks: false }, UpgradeStep.Trial),
            UpgradeStep.Start,
            .. When(plan.Service is { UsesHooks: true }, UpgradeStep.Form),
            UpgradeStep.Switch,
            .. When(plan.Service is not null, UpgradeStep.Watch),
        ];
        if (keepRollback)
            return switching;
        if (plan.Suite is not null)
            return [.. switching, UpgradeStep.StopOld];
        return
        [
            .. switching,
            .. When(plan.HandsOverByReplication, UpgradeStep.StopOld),
            UpgradeStep.Export,
            UpgradeStep.CleanUp,
            .. When(hosts.Any(host => IsUnused(host, null)), UpgradeStep.RemoveDaemon),
        ];
    }

    /// <summary>The steps for a server that an earlier run has imported on at least one of its hosts.</summary>
    public static IEnumerable<UpgradeStep> Continue(HostState[] hosts, string application, Version wanted, bool keepRollback)
    {
        UpgradeApplication[] all = [.. hosts.SelectMany(host => host.Upgrades).Where(each => each.Name == application)];
        UpgradeApplication[] managed = [.. all.Where(each => each.IsManaged)];
        DatabaseUpgradePlan plan = all[0].Plan;
        bool isForward = wanted != plan.FromRelease;
        bool moves = managed.Any(each => each.Active != wanted);
        bool isUntried = !managed.Any(each => each.StateOf(wanted) is AppVersionState.Running or AppVersionState.Upgrading);
        bool isCopying = managed.Any(each => each.Switching == wanted);
        UpgradeStep[] switching =
        [
            .. When(managed.Any(each => each.Switching is { } target && target != wanted), UpgradeStep.Abort),
            .. When(hosts is [{ Daemon: DaemonState.Temporary }, _, ..] && !ShareKey(hosts), UpgradeStep.JoinFleet),
            .. When(isForward && all.Any(each => !each.IsManaged && !each.IsExported), UpgradeStep.Import),
            .. When(isForward && moves && isUntried && plan.Service is { UsesHooks: false }, UpgradeStep.Trial),
            .. When(!isCopying && managed.Any(each => each.StateOf(wanted) != AppVersionState.Running), UpgradeStep.Start),
            .. When(isForward && moves && !isCopying && plan.Service is { UsesHooks: true }, UpgradeStep.Form),
            .. When(moves, UpgradeStep.Switch),
            .. When(plan.Service is not null && (isForward || moves) && !all.Any(each => each.IsExported), UpgradeStep.Watch),
        ];
        if (keepRollback && !all.Any(each => each.IsExported))
            return switching;
        bool hasOld = managed.Any(each => each.StateOf(plan.FromRelease) != AppVersionState.Available);
        if (isForward && plan.Suite is { } suite && hosts.Any(host => host.Suite != suite))
            return [.. switching, .. When(hasOld, UpgradeStep.StopOld)];
        bool hasCopy = managed.Any(each => each.StateOf(plan.ToRelease) is not (null or AppVersionState.Obsolete));
        return
        [
            .. switching,
            .. When(!isForward && hasCopy, UpgradeStep.Discard),
            .. When(isForward && hasOld && plan.HandsOverByReplication, UpgradeStep.StopOld),
            UpgradeStep.Export,
            .. Remove(hosts, application),
        ];
    }

    /// <summary>The steps that remove what upgrades have left.</summary>
    /// <param name="hosts">The hosts.</param>
    /// <param name="ending">An application that will have been exported by then.</param>
    public static IEnumerable<UpgradeStep> Remove(HostState[] hosts, string? ending) =>
        [
            .. When(ending is not null || hosts.Any(host => host.Upgrades.Any(each => !each.IsManaged)), UpgradeStep.CleanUp),
            .. When(hosts.Any(host => host.Daemon != DaemonState.Absent && IsUnused(host, ending)), UpgradeStep.RemoveDaemon),
        ];

    public static bool ShareKey(HostState[] hosts) =>
        hosts.DistinctBy(host => host.FleetKey).ToArray() is [{ FleetKey: not null }];

    private static bool IsUnused(HostState host, string? ending) =>
        host is { Daemon: not DaemonState.Permanent, HasOtherApplications: false }
        && !host.Upgrades.Any(each => each.IsManaged && each.Name != ending);

    private static UpgradeStep[] When(bool applies, UpgradeStep step) => applies ? [step] : [];
}
