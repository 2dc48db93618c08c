using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Moves data and clients from a guest to a service of the host, and ends the application on this node.</summary>
internal sealed class ExportSteps(
    HandoverGuest guest,
    HostService service,
    HostScript script,
    FolderGrants folders,
    PortRegistry ports,
    ReleaseStore store,
    VersionTable versions,
    StopRunner stops,
    TrafficReconciler reconciler
) : IHandoverSteps
{
    private bool _isStarted;

    /// <inheritdoc/>
    public async Task PrepareAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await service.BlockAsync(record, cancellation);
        foreach ((int index, string? path) in (record.Plan.State ?? []).Index())
        {
            if (path is not null)
                folders.MoveState(record.Key, index, path);
        }
        await script.RunAsync(record, "prepare-export", cancellation);
        await guest.EnterAsync(record, HandoverStage.Watched, cancellation);
    }

    /// <inheritdoc/>
    public async Task ReplaceAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
        await guest.StopAsync(record.Key, cancellation);
        await script.RunAsync(record, "adopt", cancellation);
        await service.StartAsync(record, cancellation);
        _isStarted = true;
    }

    /// <inheritdoc/>
    public async Task ReleaseAsync(HandoverRecord record, CancellationToken cancellation)
    {
        // After a reboot, a unit that is not enabled yet is down.
        if (!_isStarted && store.Find(record.Key) is not null)
            await service.StartAsync(record, cancellation);
        foreach (PortEntry port in ports.All.Where(port => port.Application == record.Key.Application).ToArray())
            ports.Unregister(port.Application, port.Managed);
        await reconciler.WaitForRoutesAsync(cancellation);
    }

    /// <inheritdoc/>
    public async Task FinishAsync(HandoverRecord record, CancellationToken cancellation)
    {
        if (store.Find(record.Key) is null)
            return;
        string application = record.Key.Application;
        foreach (Version version in versions.View.FactsOf(application).Wanted.Order())
        {
            var key = new ReleaseKey(application, version);
            await stops.StopForExportAsync(key, cancellation);
        }
        versions.SetLeft(application);
        foreach (string socket in folders.SocketsOf(application))
            folders.Revoke(application, new FolderGrant(FolderKind.Socket, socket));
        await service.UnblockAsync(record, cancellation);
        await script.TryRunAsync(record, "finish-export", cancellation);
        versions.Apply(application, new TrafficEvent.Exported([.. store.All.Keys.Where(IsOther).Select(key => key.Version)]));
        // Without its release and its folders, no guest can be started on the service's data.
        IReadOnlyList<string> state = folders.StateOf(record.Key);
        store.Remove(record.Key);
        foreach (string path in state)
            folders.Revoke(application, new FolderGrant(FolderKind.State, path, Version: record.Key.Version));

        bool IsOther(ReleaseKey key) => key.Application == application && key != record.Key;
    }

    /// <inheritdoc/>
    public async Task RevertAsync(HandoverRecord record, CancellationToken cancellation)
    {
        // The unit stays blocked, because it is configured for the guest's data.
        await service.BlockAsync(record, cancellation);
        if (record.HasPaused)
            await service.StopAsync(record, mayBeStopped: true, cancellation);
        await script.TryRunAsync(record, "revert-export", cancellation);
        if (versions.View.StateOf(record.Key).ShallRun && !versions.View.Running.Contains(record.Key))
            await guest.RestoreAsync(record, cancellation);
        await guest.EnterAsync(record, HandoverStage.Open, cancellation);
    }
}
