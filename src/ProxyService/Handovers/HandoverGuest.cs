using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Processes;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Holds and releases a handover's clients, and stops and starts its guest with the steps of an upgrade.</summary>
internal sealed class HandoverGuest(
    VersionTable versions,
    TrafficReconciler reconciler,
    IGuestHost guests,
    FileRescue rescue,
    GuestSteps steps,
    RegisterStep register,
    UpgradeSources sources,
    UpgradeTable upgrades,
    UpgradeRunner restarts,
    HandoverTable table,
    ReleaseStore store,
    UpgradeOptions options,
    TimeProvider clock
)
{
    /// <summary>How long requests in flight may take where nothing tells when they end.</summary>
    public static readonly TimeSpan ConnectionGrace = TimeSpan.FromSeconds(1);

    /// <summary>A gateway knows when they end, so a longer limit delays no pause.</summary>
    public static readonly TimeSpan RequestGrace = TimeSpan.FromSeconds(10);

    /// <summary>How long a process may take to accept clients. By default a revert fits into a TCP connect's 127 s.</summary>
    public static TimeSpan TimeoutOf(HandoverRecord record, Release release) =>
        TimeSpan.FromSeconds(record.Request.TimeoutSeconds ?? release.Manifest.StartupTimeoutSeconds ?? 60);

    /// <summary>Submits the handover's stage, and returns false if a cutover is in the way.</summary>
    public bool TryEnter(HandoverInfo info, HandoverStage stage)
    {
        TimeSpan grace = store.Find(new(info.Application, info.Version))?.Manifest.Gateway is null
            ? ConnectionGrace
            : RequestGrace;
        Handover handover =
            versions.View.TrafficOf(info.Application).Handover is { } entered && entered.Id == info.Id
                ? entered with
                {
                    Stage = stage,
                    // Only streams are left by then.
                    Grace = (entered.Stage, stage) is (HandoverStage.Finishing, HandoverStage.Held) ? ConnectionGrace : grace,
                }
                : new(info.Id, info.Version, grace, InvolvesHost: info.Kind != HandoverKind.Restart, stage);
        return versions.Apply(info.Application, new TrafficEvent.HandoverChanged(handover)).Handover == handover;
    }

    /// <summary>Submits a stage, and waits until the kernel and the version's connections are as it says.</summary>
    public async Task EnterAsync(HandoverRecord record, HandoverStage stage, CancellationToken cancellation)
    {
        _ = TryEnter(record.Info, stage);
        await reconciler.WaitForAdmissionAsync(record.Key, cancellation);
        await reconciler.WaitForRoutesAsync(cancellation);
    }

    /// <summary>Lets upgrades, cutovers and fallbacks go on.</summary>
    public void Leave(string application)
    {
        versions.Apply(application, new TrafficEvent.HandoverChanged(null));
        versions.Apply(application, new TrafficEvent.VersionsChanged());
    }

    /// <summary>Stops the guest, if there is one. The version keeps its ports.</summary>
    public Task StopAsync(ReleaseKey key, CancellationToken cancellation) =>
        StopAsync(key, options.StopTimeout(store.Find(key)), cancellation);

    /// <summary>Stops the guest, and starts the next step when its processes have exited, while its link is removed.</summary>
    public async Task StopAsync(ReleaseKey key, Func<Task> afterExit, CancellationToken cancellation)
    {
        NodeProcess? init = guests.All.Of(key) is { Isolation: Isolation.Namespace, Pid: > 0 and var id }
            ? NodeProcess.Find(id)
            : null;
        Task? exited = init?.WaitAsync();
        Task stopped = StopAsync(key, cancellation);
        await await Task.WhenAny(stopped, exited ?? stopped);
        await Task.WhenAll(stopped, afterExit());
    }

    /// <summary>Boots a guest that does not run the application yet.</summary>
    public async Task BootAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await steps.BootAsync(ContextOf(record), cancellation);
        await steps.InstallAsync(ContextOf(record), cancellation);
    }

    /// <summary>Starts the application in the booted guest, and waits until it is healthy.</summary>
    public async Task StartAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await LaunchAsync(record, cancellation);
        await RegisterAsync(record, cancellation);
    }

    /// <summary>Starts the application in the booted guest, where no client reaches it yet.</summary>
    public Task LaunchAsync(HandoverRecord record, CancellationToken cancellation) =>
        steps.StartAsync(ContextOf(record), cancellation);

    /// <summary>Waits until the application is healthy, and announces its version.</summary>
    public async Task RegisterAsync(HandoverRecord record, CancellationToken cancellation)
    {
        try
        {
            await register.RunAsync(ContextOf(record), cancellation);
        }
        catch (RefusalException)
        {
            await AbandonAsync(record, cancellation);
            throw;
        }
    }

    /// <summary>Stops a guest that has had no client. If it hangs, they must not wait for a stop timeout of an hour.</summary>
    public Task AbandonAsync(HandoverRecord record, CancellationToken cancellation)
    {
        Release release = store.Require(record.Key);
        TimeSpan[] limits = [options.StopTimeout(release), 2 * TimeoutOf(record, release)];
        // A replica has nothing to save.
        return StopAsync(record.Key, record.Replicates ? TimeSpan.Zero : limits.Min(), cancellation);
    }

    /// <summary>Waits for the version's activate or deactivate hook.</summary>
    public async Task WaitForRoleAsync(ReleaseKey key, CancellationToken cancellation)
    {
        if (await reconciler.WaitForRoleAsync(key, cancellation) is { } failure)
            throw new RefusalException(ProblemCode.HookFailed, failure);
    }

    /// <summary>Replaces whatever guest the version has by one that is ready for clients.</summary>
    public async Task ReplaceAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await StopAsync(record.Key, cancellation);
        await BootAsync(record, cancellation);
        await StartAsync(record, cancellation);
        await WaitForRoleAsync(record.Key, cancellation);
    }

    /// <summary>Likewise after a failure. If this fails too, the version is restarted like one that has crashed.</summary>
    public async Task RestoreAsync(HandoverRecord record, CancellationToken cancellation)
    {
        try
        {
            await ReplaceAsync(record, cancellation);
        }
        catch (Exception error) when (error is RefusalException or IOException)
        {
            table.Warn(record.Key.Application, $"{record.Key} did not start again. The node keeps trying. {error.Message}");
            await StopAsync(record.Key, cancellation);
            restarts.Restart(record.Key, error.Message);
        }
    }

    private Task StopAsync(ReleaseKey key, TimeSpan timeout, CancellationToken cancellation)
    {
        versions.SetNotJoining(key);
        if (versions.View.Running.Contains(key))
            versions.SetNotRunning(key, "it is being restarted or handed over.");
        return rescue.StopAsync(key, () => guests.StopAsync(key, timeout, cancellation));
    }

    private UpgradeContext ContextOf(HandoverRecord record)
    {
        Release release = store.Require(record.Key);
        var upgrade = UpgradeRecord.New(
            record.Key,
            source: null,
            attempt: 1,
            upgrades.Find(record.Key)?.Isolation,
            clock.GetUtcNow()
        );
        return new UpgradeContext(upgrade, sources.Of(record.Key), TimeSpan.Zero)
        {
            Release = release,
            StartupTimeout = TimeoutOf(record, release),
            IsImport = record.Info.Kind == HandoverKind.Import,
        };
    }
}
