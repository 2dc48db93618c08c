using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath;
using VersionManager.DataPath.Fencing;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Rules;
using VersionManager.DataPath.Usage;
using VersionManager.ProxyService.Routes;

namespace VersionManager.ProxyService.Tests.Fakes;

/// <summary>A data path that carries nothing and records its calls.</summary>
internal sealed class FakeDataPath(IVersionObserver observer, IVersionWaiter waiter, IPeerStreamHandler streams) : IDataPath
{
    private readonly ServedStreams _streams = new(streams);

    public IVersionObserver Observer { get; } = observer;

    public IVersionWaiter Waiter { get; } = waiter;

    public IPeerStreamHandler Streams => _streams;

    public RouteTable Table { get; private set; } = RouteTable.Empty;

    /// <summary>Flows that are open, by version.</summary>
    public List<VersionUsage> Usage { get; } = [];

    /// <summary>Is told each call that changes something, and throws to make it fail.</summary>
    public Action<string> Before { get; set; } = _ => { };

    public Task StartAsync(RouteTable table, CancellationToken cancellation) => ApplyAsync(table, cancellation);

    public Task ApplyAsync(RouteTable table, CancellationToken cancellation)
    {
        Before("apply");
        Table = table;
        return Task.CompletedTask;
    }

    /// <summary>Clients that speak without a header.</summary>
    public IReadOnlyList<ClientFlows> Native { get; set; } = [];

    public IReadOnlyList<ClientFlows> Clients() => Native;

    public Task<int> DisconnectClientsAsync(ReleaseKey key, CancellationToken cancellation)
    {
        Before($"disconnect {key.Version}");
        ClientFlows[] clients = [.. Native.Where(client => new ReleaseKey(client.Application, client.Version) == key)];
        Native = [.. Native.Except(clients)];
        return Task.FromResult(clients.Sum(client => client.OpenFlows));
    }

    public IClientDrain BeginDrain(ReleaseKey key)
    {
        Before($"watch {key.Version}");
        return new Drain(this, key);
    }

    public RouterSnapshot Snapshot()
    {
        lock (Usage)
            return new RouterSnapshot([.. Usage], [], new Dictionary<DropReason, long>());
    }

    /// <summary>What other nodes offer this one.</summary>
    public IReadOnlyList<PathInfo> Offers { get; set; } = [];

    public IReadOnlyList<PathInfo> Paths() => Offers;

    public IReadOnlyList<string> Fallbacks() => [];

    /// <summary>The other nodes that this one knows.</summary>
    public IReadOnlyList<IPAddress> Nodes { get; set; } = [];

    public IReadOnlyList<PeerInfo> Peers() => [.. Nodes.Select(node => new PeerInfo(node, PeerState.Node))];

    /// <summary>The hosts that accept connections.</summary>
    public IReadOnlyList<IPAddress> Servers { get; set; } = [];

    public Task<bool> AcceptsAsync(IPEndPoint server, CancellationToken cancellation) =>
        Task.FromResult(Servers.Contains(server.Address));

    public RelayTracer Tracer => throw new NotSupportedException("There is no relay to trace.");

    public bool Forget(IPAddress host)
    {
        int before = Nodes.Count;
        Nodes = [.. Nodes.Where(node => !node.Equals(host))];
        return Nodes.Count < before;
    }

    /// <summary>What a look at the kernel's rules finds missing and puts back; throws where that fails.</summary>
    public Func<bool, IReadOnlyList<string>> Repair { get; set; } = _ => [];

    public Task<IReadOnlyList<string>> RepairAsync(bool thorough, CancellationToken cancellation) =>
        Task.FromResult(Repair(thorough));

    /// <summary>What other firewalls lack.</summary>
    public IReadOnlyList<string> Obstacles { get; set; } = [];

    public OtherFirewalls Firewalls { get; set; } = OtherFirewalls.None;

    public IReadOnlyList<string> FindObstacles() => Obstacles;

    public Task<OtherFirewalls> ReadFirewallsAsync(CancellationToken cancellation) =>
        FirewallError is null ? Task.FromResult(Firewalls) : Task.FromException<OtherFirewalls>(FirewallError);

    public Exception? FirewallError { get; set; }

    public ValueTask DisposeAsync() => _streams.DisposeAsync();

    private sealed class Drain(FakeDataPath path, ReleaseKey key) : IClientDrain
    {
        public Task<int> CloseAsync(TimeSpan grace, CancellationToken cancellation) =>
            path.DisconnectClientsAsync(key, cancellation);

        public void Dispose() => path.Before($"unwatch {key.Version}");
    }
}
