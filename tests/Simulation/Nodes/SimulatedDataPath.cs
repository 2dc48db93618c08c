using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath;
using VersionManager.DataPath.Fencing;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Networking;
using VersionManager.ProxyService.Routes;

namespace VersionManager.Simulation.Nodes;

/// <summary>
/// A data path that carries no messages. But the daemons of two nodes between which the application talks tell each other what
/// they run and which marks they know: at once after each change, and every ten seconds.
/// </summary>
internal sealed class SimulatedDataPath : IDataPath
{
    private static readonly TimeSpan BeatInterval = TimeSpan.FromSeconds(10);

    private readonly SimulatedNode _node;
    private readonly SimulatedNetwork _network;
    private readonly IPeerStore _store;
    private readonly Random _random;
    private readonly VersionAnnouncer _announcer;
    private readonly Dictionary<SimulatedNode, RouteTable> _heard = [];
    private RouteTable _table = RouteTable.Empty;

    public SimulatedDataPath(
        SimulatedNode node,
        SimulatedNetwork network,
        IVersionObserver observer,
        IPeerStore store,
        Random random
    )
    {
        (_node, _network, _store, _random) = (node, network, store, random);
        _announcer = new VersionAnnouncer(observer, (_, _) => true);
    }

    /// <inheritdoc/>
    public Task StartAsync(RouteTable table, CancellationToken cancellation)
    {
        _store.Save([.. _node.Peers.Select(peer => new KnownNode(peer.Address))]);
        _ = _node.Clock.CreateTimer(_ => Beat(), null, BeatInterval * _random.NextDouble(), BeatInterval);
        return ApplyAsync(table, cancellation);
    }

    /// <inheritdoc/>
    public Task ApplyAsync(RouteTable table, CancellationToken cancellation)
    {
        bool says = !Said(table).SequenceEqual(Said(_table));
        _table = table;
        _node.Store.Route(table.Applications is [var application] ? application.Default : null);
        if (says)
            Beat();
        return Task.CompletedTask;
    }

    /// <summary>A peer says what it runs.</summary>
    public void Hear(SimulatedNode peer, RouteTable table)
    {
        _heard[peer] = table;
        foreach (RouteApplication application in table.Applications)
        {
            _announcer.Seen(
                Ipv4.ToUInt32(peer.Address),
                application.Name,
                application.Id,
                application.MaximalCode,
                application.Marks,
                _table.ApplicationOf(application.Id)?.Marks ?? 0,
                (long)_node.Clock.GetUtcNow().Subtract(DateTimeOffset.UnixEpoch).TotalMilliseconds
            );
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<PathInfo> Paths() =>
        [
            .. from peer in _heard
            from guest in peer.Value.Guests
            where guest.Ready
            select new PathInfo(peer.Key.Address.ToString(), guest.Application, guest.Version, PathReason.Offloaded, []),
        ];

    /// <inheritdoc/>
    public IReadOnlyList<string> Fallbacks() => [];

    /// <inheritdoc/>
    public IReadOnlyList<PeerInfo> Peers() => [.. _node.Peers.Select(peer => new PeerInfo(peer.Address, PeerState.Node))];

    /// <inheritdoc/>
    public RouterSnapshot Snapshot() => new([], [], new Dictionary<DropReason, long>());

    /// <inheritdoc/>
    public IReadOnlyList<ClientFlows> Clients() => [];

    /// <inheritdoc/>
    public async Task<int> DisconnectClientsAsync(ReleaseKey key, CancellationToken cancellation)
    {
        await _node.Clock.WaitAsync(TimeSpan.FromMilliseconds(2), cancellation);
        _node.Store.Disconnect(key.Version);
        return 0;
    }

    /// <inheritdoc/>
    public IClientDrain BeginDrain(ReleaseKey key) => new Drain(this, key);

    /// <inheritdoc/>
    public RelayTracer Tracer => throw new NotSupportedException("There is no relay to trace.");

    /// <inheritdoc/>
    public bool Forget(IPAddress host) => false;

    /// <inheritdoc/>
    public Task<bool> AcceptsAsync(IPEndPoint server, CancellationToken cancellation) => Task.FromResult(false);

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> RepairAsync(bool thorough, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <inheritdoc/>
    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static IEnumerable<(string, ulong, ulong, int)> Said(RouteTable table) =>
        table.Applications.Select(application =>
            (application.Name, application.MaximalCode, application.Marks, table.Guests.Count(guest => guest.Ready))
        );

    private void Beat()
    {
        RouteTable table = _table;
        foreach (SimulatedNode peer in _node.Peers)
            _network.Send(_node, peer, () => peer.Daemon!.Path.Hear(_node, table));
    }

    private sealed class Drain(SimulatedDataPath path, ReleaseKey key) : IClientDrain
    {
        public Task<int> CloseAsync(TimeSpan grace, CancellationToken cancellation) =>
            path.DisconnectClientsAsync(key, cancellation);

        public void Dispose() { }
    }
}
