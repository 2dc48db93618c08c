using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers.Following;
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
    HandoverGateway gateway,
    HostService service,
    ExportedUnit unit,
    UnitComparison comparison,
    StandInUnits standIns,
    HostScript script,
    ExportSocketHold sockets,
    FolderGrants folders,
    ExportedState state,
    ReplicaFolders replicas,
    ReplicaCleanup cleanup,
    PortRegistry ports,
    ReleaseStore store,
    VersionTable versions,
    StopRunner stops,
    FollowHook follow,
    LogRelay logs,
    TrafficReconciler reconciler
) : IHandoverSteps
{
    private bool _isStarted;

    /// <inheritdoc/>
    public async Task PrepareAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await follow.UnfollowAsync(record.Key, cancellation);
        await standIns.RemoveAsync(record.Key.Application, cancellation);
        foreach (CarriedDirectives carried in await comparison.FindCarriedAsync(record.Key, record.Request, cancellation))
            carried.Write();
        sockets.Hide(record);
        await service.BlockAsync(record, cancellation);
        state.Move(record.Key, record.Plan);
        if (record.Plan.WritesUnit == true)
            await unit.WriteAsync(record.Key, cancellation);
        await script.RunAsync(record, "prepare-export", cancellation);
        if (record.Replicates)
        {
            await script.RunAsync(record, "adopt", cancellation);
            replicas.BeginExport(record);
            await service.StartReplicaAsync(record, cancellation);
            await script.RunAsync(record, "replicate-export", cancellation);
        }
        await guest.EnterAsync(record, HandoverStage.Watched, cancellation);
    }

    /// <inheritdoc/>
    public async Task ReplaceAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await gateway.HoldAsync(record, cancellation);
        sockets.Begin(record);
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
        await gateway.StopAsync(record, cancellation);
        if (record.Replicates)
            await script.RunAsync(record, "hand-over-export", cancellation);
        else
            await guest.StopAsync(record.Key, afterExit: StartServiceAsync, cancellation);
        _isStarted = true;

        async Task StartServiceAsync()
        {
            await script.RunAsync(record, "adopt", cancellation);
            await service.StartEarlyAsync(record, cancellation);
        }
    }

    /// <inheritdoc/>
    public async Task ReleaseAsync(HandoverRecord record, CancellationToken cancellation)
    {
        // After a reboot, a unit that is not enabled yet is down.
        if (!_isStarted && store.Find(record.Key) is not null)
            await service.StartAsync(record, cancellation);
        sockets.Release(toHost: true);
        foreach (PortEntry port in ports.All.Where(port => port.Application == record.Key.Application).ToArray())
            ports.Unregister(port.Application, port.Managed);
        await gateway.ReleaseAsync(record, toHost: true, cancellation);
        await reconciler.WaitForRoutesAsync(cancellation);
    }

    /// <inheritdoc/>
    public async Task FinishAsync(HandoverRecord record, CancellationToken cancellation)
    {
        if (store.Find(record.Key) is null)
            return;
        await service.StartEarlyAsync(record, cancellation);
        if (record.Replicates)
        {
            await script.TryRunAsync(record, "retire-export", cancellation);
            await guest.StopAsync(record.Key, cancellation);
            replicas.CompleteExport(record);
            await cleanup.RunAsync(record, cancellation);
        }
        string application = record.Key.Application;
        foreach (Version version in versions.View.FactsOf(application).Wanted.Order())
        {
            var key = new ReleaseKey(application, version);
            await stops.StopForExportAsync(key, cancellation);
        }
        logs.Flush(record);
        versions.SetLeft(application);
        // Only now do the other nodes' guests reach the service, which its start may need.
        await service.StartAsync(record, cancellation);
        foreach (string socket in folders.SocketsOf(application))
            folders.Revoke(application, new FolderGrant(FolderKind.Socket, socket));
        ExportSocketHold.Unhide(record);
        await service.UnblockAsync(record, cancellation);
        if (record.Plan.WritesUnit == true)
            await unit.EnableAsync(record.Key, cancellation);
        await script.TryRunAsync(record, "finish-export", cancellation);
        // Success means that it serves, and a unit need not restart a server that has crashed meanwhile.
        await service.StartAsync(record, cancellation);
        versions.Apply(application, new TrafficEvent.Exported([.. store.All.Keys.Where(IsOther).Select(key => key.Version)]));
        // Without its release and its folders, no guest can be started on the service's data.
        IReadOnlyList<string> paths = folders.StateOf(record.Key);
        store.Remove(record.Key);
        foreach (string path in paths)
            folders.Revoke(application, new FolderGrant(FolderKind.State, path, Version: record.Key.Version));

        bool IsOther(ReleaseKey key) => key.Application == application && key != record.Key;
    }

    /// <inheritdoc/>
    public async Task RevertAsync(HandoverRecord record, CancellationToken cancellation)
    {
        ExportSocketHold.Unhide(record);
        await standIns.RemoveAsync(record.Key.Application, cancellation);
        // The unit stays blocked, because it is configured for the guest's data.
        await service.BlockAsync(record, cancellation);
        if (record.Replicates)
        {
            await service.KillReplicaAsync(record, cancellation);
            replicas.RevertExport(record);
        }
        if (record.HasPaused)
        {
            await gateway.StopAsync(record, cancellation);
            await service.StopAsync(record, mayBeStopped: true, cancellation);
        }
        state.Revert(record.Key, record.Plan);
        await script.TryRunAsync(record, "revert-export", cancellation);
        if (versions.View.StateOf(record.Key).ShallRun && !versions.View.Running.Contains(record.Key))
            await guest.RestoreAsync(record, cancellation);
        await guest.EnterAsync(record, HandoverStage.Open, cancellation);
        sockets.Release(toHost: false);
        if (record.HasPaused)
            _ = await gateway.StartAsync(record, cancellation);
        await gateway.ReleaseAsync(record, toHost: false, cancellation);
        if (record.Replicates)
            await cleanup.RunAsync(record, cancellation);
        if (record.Plan.WritesUnit != true)
            return;
        ExportedUnit.Delete(record.Key);
        CarriedDirectives.Delete(record.Plan.Unit!);
        await service.UnblockAsync(record, cancellation);
    }
}
