using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Moves data and clients from a service of the host to a guest.</summary>
internal sealed class ImportSteps(
    HandoverGuest guest,
    HandoverGateway gateway,
    HostService service,
    StandInUnits units,
    HostScript script,
    ServiceWatch watch,
    ReplicaFolders replicas,
    ReplicaCleanup cleanup,
    SocketHold sockets,
    AddressFilters filters,
    HostListeners listeners,
    HandoverTable table,
    LogRelay logs,
    FolderGrants folders,
    SettingStore settings,
    PortRegistry ports,
    ReleaseStore store,
    VersionTable versions,
    UpgradeRunner upgrades,
    UpgradeTable upgradeTable,
    TrafficReconciler reconciler,
    TimeProvider clock
) : IHandoverSteps
{
    private static readonly TimeSpan ShortestHold = TimeSpan.FromSeconds(30);

    private HashSet<string> _pooled = [];
    private string[] _heldSockets = [];

    // Spans all attempts of a revert.
    private Task? _deadline;

    /// <inheritdoc/>
    public async Task PrepareAsync(HandoverRecord record, CancellationToken cancellation)
    {
        // A cancelled upgrade would keep the version from starting after a reboot.
        upgradeTable.Remove([record.Key]);
        await filters.ApplyAsync(cancellation);
        await service.BlockAsync(record, cancellation);
        await script.RunAsync(record, "prepare", cancellation);
        foreach (FolderGrant grant in record.Granted ?? [])
        {
            HostPaths.RequireTrustedLinks(grant);
            folders.Grant(record.Key.Application, grant);
        }
        if (record.Replicates)
            await StartReplicaAsync(record, cancellation);
        else
            await guest.BootAsync(record, cancellation);
        if (
            await sockets.IsPossibleAsync(
                record.Key.Application,
                record.Plan with
                {
                    Ports = store.Require(record.Key).Manifest.Ports,
                },
                cancellation
            )
        )
            _heldSockets = [.. folders.SocketsOf(record.Key.Application)];
        // A connection that outlasts the grace period belongs to a pool, and the pause does not wait for it.
        // One that is still queued has the inode 0.
        _pooled = service.Connections(record.Key, _heldSockets).Except(["0"]).ToHashSet();
        await Polling.TryWaitAsync(
            () => Task.FromResult(!service.Connections(record.Key, _heldSockets).Overlaps(_pooled)),
            HandoverGuest.ConnectionGrace,
            clock,
            cancellation
        );
    }

    /// <inheritdoc/>
    public async Task ReplaceAsync(HandoverRecord record, CancellationToken cancellation)
    {
        ReleaseKey key = record.Key;
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
        ManagedPort[] taken = [.. store.Require(key).Manifest.Ports.Select(ManagedPort.Parse)];
        ports.Register(key.Application, key.Version, taken, PortSource.Manifest, takesFromHost: true);
        await reconciler.WaitForRoutesAsync(cancellation);
        await gateway.HoldAsync(record, cancellation);
        if (_heldSockets is not [])
            sockets.Begin(key.Application);
        await Polling.TryWaitAsync(
            () => Task.FromResult(service.Connections(key, _heldSockets).IsSubsetOf(_pooled)),
            HandoverGuest.ConnectionGrace,
            clock,
            cancellation
        );
        if (record.Replicates)
        {
            await watch.AdmitAsync(record.Plan.ImportSparePort!.Value, taken[0].Port);
            await script.RunAsync(record, "hand-over", cancellation);
        }
        else
        {
            await service.StopAsync(record, mayBeStopped: false, cancellation);
            if (_heldSockets is not [])
                sockets.AfterStop(key.Application);
            await guest.LaunchAsync(record, cancellation);
        }
        await guest.RegisterAsync(record, cancellation);
        versions.Apply(key.Application, new TrafficEvent.Imported(key.Version));
        await guest.WaitForRoleAsync(key, cancellation);
        if (await gateway.StartAsync(record, cancellation) is { } fault)
            throw new RefusalException(ProblemCode.HandoverBlocked, fault);
    }

    /// <inheritdoc/>
    public async Task ReleaseAsync(HandoverRecord record, CancellationToken cancellation)
    {
        // The unit restarts a server that has crashed, which then takes the port again.
        if (record.Replicates && service.FindListener(store.Require(record.Key).Manifest.Ports) is not null)
            await CompleteReplicationAsync(record, cancellation);
        await guest.EnterAsync(record, HandoverStage.Open, cancellation);
        // After a reboot, the gateway is still starting.
        _ = await gateway.StartAsync(record, cancellation);
        await gateway.ReleaseAsync(record, toHost: false, cancellation);
        listeners.RequireOpen(record.Key.Application);
    }

    /// <inheritdoc/>
    public async Task FinishAsync(HandoverRecord record, CancellationToken cancellation)
    {
        if (record.Replicates)
        {
            await CompleteReplicationAsync(record, cancellation);
            await cleanup.RunAsync(record, cancellation);
        }
        await units.ApplyAsync(record.Key.Application, record.Plan, cancellation);
    }

    /// <inheritdoc/>
    public async Task RevertAsync(HandoverRecord record, CancellationToken cancellation)
    {
        ReleaseKey key = record.Key;
        await guest.AbandonAsync(record, cancellation);
        await sockets.CancelAsync(key.Application, cancellation);
        if (versions.View.StateOf(key).ShallRun)
            versions.SetStopped(key);
        if (record.HasPaused && _deadline is not { IsCompleted: true })
            await gateway.StopAsync(record, cancellation);
        TimeSpan limit = new[] { ShortestHold, HandoverGuest.TimeoutOf(record, store.Require(key)) }.Max();
        _deadline ??= Task.Delay(limit, clock, CancellationToken.None);
        Task restored = RestoreServiceAsync(record, cancellation);
        // The service may itself be waiting for a held client. The guest has stopped, so only the service can get them.
        if (await Task.WhenAny(_deadline, restored) == _deadline)
        {
            await ReleasePortsAsync(record, cancellation);
            table.Warn(
                key.Application,
                $"The ports were released after {limit.TotalSeconds:0} s, before {record.Plan.DescribeService()} was back."
            );
        }
        await restored;
        await ReleasePortsAsync(record, cancellation);
        logs.Flush(record);
        // Some steps can be undone only in the running service.
        await script.TryRunAsync(record, "revert", cancellation);
        // A unit need not restart a server that has crashed meanwhile.
        await service.StartAsync(record, cancellation);
        await service.UnblockAsync(record, cancellation);
        if (record.Replicates)
        {
            replicas.RevertImport(record);
            await cleanup.RunAsync(record, cancellation);
        }
        foreach (FolderGrant grant in record.Granted ?? [])
            folders.Revoke(key.Application, grant);
        // The operator may take one of them out of the service's configuration before the next attempt.
        foreach (string name in settings.EnvironmentOf(key.Application).Keys.Intersect(record.AddedSettings ?? []))
            settings.Remove(key.Application, name);
    }

    private async Task StartReplicaAsync(HandoverRecord record, CancellationToken cancellation)
    {
        replicas.BeginImport(record);
        await script.RunAsync(record, "prepare-replica", cancellation);
        await guest.BootAsync(record, cancellation);
        await guest.LaunchAsync(record, cancellation);
        await script.RunAsync(record, "replicate", cancellation);
    }

    // Afterwards the unit stands in for the guest, and must not be stopped again.
    private async Task CompleteReplicationAsync(HandoverRecord record, CancellationToken cancellation)
    {
        if (!replicas.IsImportPending(record))
            return;
        await script.TryRunAsync(record, "retire", cancellation);
        await service.StopAsync(record, mayBeStopped: true, cancellation);
        folders.RenameUnlessStarting(record.Key.Application, () => replicas.CompleteImport(record));
    }

    // A service that still runs may be reachable only at its held ports, so the script must wait.
    private async Task RestoreServiceAsync(HandoverRecord record, CancellationToken cancellation)
    {
        bool runs = await service.RunsAsync(record, cancellation);
        if (!runs)
            await script.TryRunAsync(record, "revert", cancellation);
        // A reboot may have found the unit blocked.
        if (record.HasPaused || !runs)
            await service.StartAsync(record, cancellation);
    }

    private async Task ReleasePortsAsync(HandoverRecord record, CancellationToken cancellation)
    {
        // After a reboot, the version's restart is waiting.
        await upgrades.TryCancelAsync(record.Key, "its import has failed.");
        ports.ReleaseAll(record.Key);
        await gateway.ReleaseAsync(record, toHost: true, cancellation);
        await reconciler.WaitForRoutesAsync(cancellation);
    }
}
