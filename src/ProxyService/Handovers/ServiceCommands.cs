using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Starts, stops and reloads an application for the unit that stands for it. A stop is like the host's shutdown: the
/// versions keep their states, and none takes another's clients.</summary>
internal sealed class ServiceCommands(
    HandoverTable table,
    StoppedServices stopped,
    VersionTable versions,
    IGuestHost guests,
    GuestSteps steps,
    UpgradeRunner upgrades,
    UpgradeTable upgradeTable,
    TrafficReconciler reconciler,
    DataPathMover mover,
    FolderGrants folders,
    FollowHook follow,
    HookRunner hooks,
    ReleaseStore store,
    ToolRunner tools,
    TimeProvider clock
)
{
    private const string ReloadScript = "recipe/reload.sh";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(15),
        RetryTimeout = TimeSpan.FromSeconds(15),
        ReloadTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Raised when a unit has stopped without its application.</summary>
    public event Action? Ignored;

    /// <summary>Returns when the active version accepts clients.</summary>
    /// <exception cref="RefusalException">It does not. The node keeps trying.</exception>
    public async Task StartAsync(string application, CancellationToken cancellation)
    {
        ReleaseKey key = RequireActive(application);
        bool wasRestored = stopped.Contains(application) && await CheckRestoreAsync(key, cancellation);
        stopped.Remove(application);
        upgrades.StartMissing(application);
        long began = clock.GetTimestamp();
        _ = await Polling.TryWaitAsync(() => Task.FromResult(IsOpen() || HasFailed()), StartTimeout, clock, cancellation);
        if (!IsOpen())
            throw new RefusalException(
                ProblemCode.GuestFailed,
                $"{key} accepts no clients. {upgradeTable.Find(key)?.Status.Reason}".TrimEnd(),
                "The node keeps trying. See Get-AppTraffic and Get-VmLog."
            );
        if (await reconciler.WaitForRoleAsync(key, cancellation) is { } failure)
            throw new RefusalException(ProblemCode.HookFailed, failure);
        await reconciler.WaitForRoutesAsync(cancellation);
        // The older version has writes that the restore has undone.
        if (wasRestored)
            await follow.UnfollowAsync(key, cancellation);

        bool IsOpen() => versions.View.TrafficOf(application).Open is { } open && versions.View.Serves(new(application, open));

        bool HasFailed() =>
            clock.GetElapsedTime(began) > RetryTimeout && upgradeTable.Find(key)?.Info.State != UpgradeState.Running;
    }

    /// <summary>Returns when no guest of the application is left.</summary>
    /// <exception cref="RefusalException">The application is being exported.</exception>
    public async Task StopAsync(string application, CancellationToken cancellation)
    {
        if (table.Find(application) is { IsOpen: true, Info.Kind: HandoverKind.Export })
            throw new RefusalException(ProblemCode.HandoverBlocked, $"'{application}' is being exported, and was not stopped.");
        if (await MustKeepRunningAsync(application, cancellation))
        {
            Ignored?.Invoke();
            return;
        }
        VersionView view = await versions.WaitAsync(view => view.TrafficOf(application).Handover is null, cancellation);
        if (!view.FactsOf(application).Wanted.Any())
            return;
        stopped.Add(application);
        IEnumerable<Version> started = guests.All.Where(guest => guest.Application == application).Select(guest => guest.Version);
        // The active version stops last, so that its clients fall back to no other.
        foreach (Version version in started.OrderBy(version => version == view.TrafficOf(application).Active).ToArray())
        {
            var key = new ReleaseKey(application, version);
            if (versions.View.Running.Contains(key))
                versions.SetNotRunning(key, StoppedServices.Reason);
            await steps.UndoAsync(key);
        }
        // The servers' last writes are no restore.
        stopped.Add(application);
        await reconciler.WaitForRoutesAsync(cancellation);
    }

    /// <exception cref="RefusalException">The active version has not applied the host's configuration.</exception>
    public async Task ReloadAsync(string application, CancellationToken cancellation)
    {
        ReleaseKey key = RequireActive(application);
        if (!File.Exists(Path.Combine(store.Require(key).Tree, ReloadScript)))
            throw new RefusalException(
                ProblemCode.HookMissing,
                $"{key} cannot be reloaded. It has its configuration from its release.",
                "Restart the unit to apply new certificates, or make a new release to change the configuration."
            );
        var hook = new Hook(key, "reload", ReloadTimeout) { Command = [ReloadScript] };
        if (await hooks.TryRunAsync(hook, cancellation) is { } failure)
            throw new RefusalException(ProblemCode.HookFailed, failure);
    }

    private ReleaseKey RequireActive(string application) =>
        versions.View.TrafficOf(application).Active is { } active && versions.View.StateOf(new(application, active)).ShallRun
            ? new(application, active)
            : throw new RefusalException(
                ProblemCode.VersionNotFound,
                $"'{application}' has no active version on this node.",
                "Start one with New-VmGuest."
            );

    private async Task<bool> MustKeepRunningAsync(string application, CancellationToken cancellation)
    {
        // At shutdown, the unit vmproxy-guests stops the guests.
        if (
            HostShell.HasSystemd
            && (await tools.RunAsync("systemctl", ["is-system-running"], cancellation: cancellation)).Output.Trim() == "stopping"
        )
            return true;
        if (table.OriginOf(application) is not { } origin || versions.View.TrafficOf(application).Active is not { } active)
            return false;
        bool runsPackage =
            store.Find(new(application, origin.Version)) is { } imported
            && store.Find(new(application, active)) is { } release
            && PackageScripts.HaveSamePrograms(imported.Manifest, release.Manifest);
        return !runsPackage && PackageScripts.IsCalling();
    }

    // Returns whether the version's files have changed since the stop.
    private async Task<bool> CheckRestoreAsync(ReleaseKey key, CancellationToken cancellation)
    {
        IReadOnlyList<string> own = folders.StateOf(key);
        bool hasChanged = await HasChangedAsync(own);
        if (table.DataOf(key.Application) is not { Paths: [var path, ..] } || mover.IsAt(key, 0, path))
            return hasChanged;
        if (hasChanged || !await HasChangedAsync([path]))
            return hasChanged;
        stopped.Add(key.Application);
        throw new RefusalException(
            ProblemCode.HandoverBlocked,
            $"The files in {path} have changed, but the data of {key} is in {own[0]}.",
            "Restore into that folder instead, and start the unit again."
        );

        // A restore can keep the files' modification times, but not those of their inodes.
        async Task<bool> HasChangedAsync(IReadOnlyList<string> paths) =>
            paths.Count > 0
            && await tools.RunAsync(
                "find",
                [.. paths, "-cnewer", stopped.FileOf(key.Application), "-print", "-quit"],
                cancellation: cancellation
            )
                is { Output.Length: > 0 };
    }
}
