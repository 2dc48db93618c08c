using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.DatabaseUpgrades;

internal enum UpgradeStep
{
    InstallDaemon,

    /// <summary>Stores the plan and the wanted version's release on the node, and takes the server over.</summary>
    Import,

    /// <summary>Starts the wanted version without clients.</summary>
    Start,

    /// <summary>Copies and verifies the data, and moves the clients.</summary>
    Switch,

    /// <summary>Deletes the copy, because the imported version has the clients and all writes.</summary>
    Discard,

    Export,

    /// <summary>Removes the grants and settings of applications that no longer have a server.</summary>
    CleanUp,

    RemoveDaemon,
}

/// <summary>Decides which steps lead from a host's state to the wanted version.</summary>
internal static class UpgradePlanner
{
    /// <summary>The steps for a server that the host runs itself.</summary>
    public static IEnumerable<UpgradeStep> Begin(HostState host, DatabaseUpgradePlan plan, bool keepRollback)
    {
        if (plan.Release is null)
            return Remove(host, ending: null);
        return
        [
            .. When(host.Daemon == DaemonState.Absent, UpgradeStep.InstallDaemon),
            UpgradeStep.Import,
            UpgradeStep.Start,
            UpgradeStep.Switch,
            .. keepRollback ? [] : (UpgradeStep[])[UpgradeStep.Export, UpgradeStep.CleanUp, .. RemoveDaemon(host, ending: null)],
        ];
    }

    /// <summary>The steps for a server that an earlier run has imported.</summary>
    public static IEnumerable<UpgradeStep> Continue(HostState host, UpgradeApplication server, Version wanted, bool keepRollback)
    {
        UpgradeStep[] switching =
        [
            .. When(server.StateOf(wanted) != AppVersionState.Running, UpgradeStep.Start),
            .. When(server.Active != wanted, UpgradeStep.Switch),
        ];
        if (keepRollback)
            return switching;
        bool hasCopy = server.StateOf(server.Plan.To) is not (null or AppVersionState.Obsolete);
        return
        [
            .. switching,
            .. When(wanted == server.Plan.From && hasCopy, UpgradeStep.Discard),
            UpgradeStep.Export,
            .. Remove(host, server),
        ];
    }

    /// <summary>The steps that remove what upgrades have left.</summary>
    /// <param name="host">The host.</param>
    /// <param name="ending">A server that will have been exported by then.</param>
    public static IEnumerable<UpgradeStep> Remove(HostState host, UpgradeApplication? ending) =>
        [
            .. When(ending is not null || host.Upgrades.Any(each => !each.IsManaged), UpgradeStep.CleanUp),
            .. host.Daemon == DaemonState.Absent ? [] : RemoveDaemon(host, ending),
        ];

    private static UpgradeStep[] RemoveDaemon(HostState host, UpgradeApplication? ending) =>
        When(
            host is { Daemon: not DaemonState.Permanent, HasOtherApplications: false }
                && !host.Upgrades.Any(each => each.IsManaged && each != ending),
            UpgradeStep.RemoveDaemon
        );

    private static UpgradeStep[] When(bool applies, UpgradeStep step) => applies ? [step] : [];
}
