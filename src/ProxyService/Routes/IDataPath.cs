using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath;
using VersionManager.DataPath.Fencing;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Netlink;

namespace VersionManager.ProxyService.Routes;

/// <summary>The data path, as the daemon uses it.</summary>
internal interface IDataPath : IRouterUsage, IAsyncDisposable
{
    /// <inheritdoc cref="Router.Tracer"/>
    RelayTracer Tracer { get; }

    /// <summary>Installs the kernel's rules and begins to carry flows, by <paramref name="table"/>.</summary>
    Task StartAsync(RouteTable table, CancellationToken cancellation);

    /// <summary>Replaces the route table.</summary>
    Task ApplyAsync(RouteTable table, CancellationToken cancellation);

    /// <summary>Reads the kernel's rules back, and puts back what another program removed or changed.</summary>
    /// <param name="thorough">Whether to check each element of the rules' sets too.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>What was put back, in operators' words.</returns>
    Task<IReadOnlyList<string>> RepairAsync(bool thorough, CancellationToken cancellation);

    /// <summary>What to do about packets that the kernel drops or soon will, a sentence for each cause.</summary>
    IReadOnlyList<string> FindObstacles() => [];

    Task<OtherFirewalls> ReadFirewallsAsync(CancellationToken cancellation) => Task.FromResult(OtherFirewalls.None);

    /// <inheritdoc cref="Router.DisconnectClients"/>
    Task<int> DisconnectClientsAsync(ReleaseKey key, CancellationToken cancellation);

    /// <inheritdoc cref="Router.BeginDrain"/>
    IClientDrain BeginDrain(ReleaseKey key);

    /// <summary>The path of new flows of each version to each host.</summary>
    IReadOnlyList<PathInfo> Paths();

    /// <inheritdoc cref="Router.Fallbacks"/>
    IReadOnlyList<string> Fallbacks();

    /// <summary>The hosts that are known, nodes and others.</summary>
    IReadOnlyList<PeerInfo> Peers();

    /// <summary>Whether a host accepts a client's connection to a TCP port within a few seconds.</summary>
    Task<bool> AcceptsAsync(IPEndPoint server, CancellationToken cancellation);

    /// <summary>Forgets a node; false where the host is not known as one.</summary>
    bool Forget(IPAddress host);
}

/// <summary>The data path of a real node.</summary>
internal sealed class RouterDataPath(Router router) : IDataPath
{
    public RelayTracer Tracer => router.Tracer;

    public Task StartAsync(RouteTable table, CancellationToken cancellation) => router.StartAsync(table, cancellation);

    public Task ApplyAsync(RouteTable table, CancellationToken cancellation) => router.ApplyAsync(table, cancellation);

    public Task<IReadOnlyList<string>> RepairAsync(bool thorough, CancellationToken cancellation) =>
        router.RepairAsync(thorough, cancellation);

    public IReadOnlyList<string> FindObstacles() => [.. router.FindObstacles(), .. TrackingLimit.FindShortage()];

    public Task<OtherFirewalls> ReadFirewallsAsync(CancellationToken cancellation) => router.ReadFirewallsAsync(cancellation);

    public RouterSnapshot Snapshot() => router.Snapshot();

    public IReadOnlyList<ClientFlows> Clients() => router.Clients();

    public Task<int> DisconnectClientsAsync(ReleaseKey key, CancellationToken cancellation) =>
        Task.Run(() => router.DisconnectClients(key), cancellation);

    public IClientDrain BeginDrain(ReleaseKey key) => router.BeginDrain(key);

    public IReadOnlyList<PathInfo> Paths() => router.Paths();

    public IReadOnlyList<string> Fallbacks() => router.Fallbacks();

    public IReadOnlyList<PeerInfo> Peers() => router.Peers();

    public async Task<bool> AcceptsAsync(IPEndPoint server, CancellationToken cancellation)
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            return await Deadline.TryWaitAsync(
                token => socket.ConnectAsync(server, token).AsTask(),
                TimeSpan.FromSeconds(3),
                TimeProvider.System,
                cancellation
            );
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public bool Forget(IPAddress host) => router.Forget(host);

    public ValueTask DisposeAsync() => router.DisposeAsync();
}
