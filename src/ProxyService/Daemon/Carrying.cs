using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Gives the data path its servers for peers, and starts the reconciler, which starts the data path.</summary>
internal sealed class Carrying(
    PeerPurposes purposes,
    SyncServer syncs,
    MarkServer tombstones,
    TrafficServer traffic,
    FirewallWarnings firewall,
    TrafficReconciler reconciler
) : IHostedService
{
    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        purposes.Handlers[SyncServer.Purpose] = syncs;
        purposes.Handlers[SyncNotice.Purpose] = syncs;
        purposes.Handlers[MarkMessage.Purpose] = tombstones;
        purposes.Handlers[TrafficMessage.Purpose] = traffic;
        // The first route table says which clients meet the host's input rules.
        await firewall.TryRefreshAsync(cancellationToken);
        await reconciler.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => reconciler.StopAsync(cancellationToken);
}
