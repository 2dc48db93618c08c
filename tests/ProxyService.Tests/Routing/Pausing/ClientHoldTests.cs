using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.TestNetwork;
using static VersionManager.ProxyService.Tests.Routing.Pausing.PausedNetwork;

namespace VersionManager.ProxyService.Tests.Routing.Pausing;

/// <summary>New clients wait while an application has no default version.</summary>
public sealed class ClientHoldTests : IDisposable
{
    private readonly PausedNetwork _network = new();

    public void Dispose() => _network.Dispose();

    [Theory]
    [InlineData(WithIp6, 1)]
    [InlineData(RoutedNode.OfOlderKernels, 0)]
    [InlineData(WithIp6, 1, true)]
    public async Task Hold_EveryKindOfClient_ReachesTheNextDefaultWithoutRetransmitting(
        string option,
        int events,
        bool loopbackClients = false
    )
    {
        _network.HasLoopbackClients = loopbackClients;
        await StartAsync(option);
        _network.Node.Namespace.Run("sysctl", "-qw", $"net.netfilter.nf_conntrack_events={events}");
        await _network.WatchAsync();
        Socket oldServer = _network.Serve("1.0", SocketType.Dgram),
            newServer = _network.Serve("2.0", SocketType.Dgram);
        Socket[] senders = await Task.WhenAll(
            _network.UdpClients.Select(c => _network.OpenAsync(c.From, c.To, SocketType.Dgram))
        );
        foreach (Socket sender in senders)
            await Task.WhenAll(sender.AskAsync("before"), EchoAsync(oldServer));
        await AssertReachAsync(OpenAll(), "1.0");
        await _network.SetDefaultAsync(Nobody);

        Task<Socket>[] waiting = OpenAll();
        // Of odd length, and long enough for fragments.
        string request = new('x', 5001);
        Task<string>[] responses = [.. senders.Select(sender => sender.AskAsync(request))];
        await _network.DrainAsync();
        await AssertReachAsync(
            [
                _network.OpenAsync(_network.Peer["1.0"], Ip4),
                _network.OpenAsync(_network.Node["2.0"], WellKnown.PredecessorAddress),
            ],
            "1.0"
        );
        DropRetransmissions(_network.Host, _network.Peer.Namespace, _network.Peer["other"], _network.Node["other"]);
        Assert.DoesNotContain(waiting, client => client.IsCompleted);
        await _network.SetDefaultAsync("2.0");

        foreach ((Task<Socket> client, string seen) in waiting.Zip(_network.Clients.Select(client => client.Seen)))
            Assert.Matches($@"^2\.0 \[(::ffff:)?{seen}\]", await (await client).AskAsync("x"));
        foreach (Socket _ in senders)
            Assert.Equal(request.Length, await EchoAsync(newServer));
        Assert.All(await Task.WhenAll(responses), response => Assert.Equal("x", response));
        Assert.Equal((0, 0), (oldServer.Available, newServer.Available));
    }

    [Fact]
    public async Task Hold_FirewallFlushedAndDaemonKilled_ClientsKeepWaiting()
    {
        await StartAsync(WithIp6);
        // Fills the ARP caches: a guest gets no ARP reply between the flush and the repair, and gives up after three seconds.
        await AssertReachAsync(OpenAll(), "1.0");
        await _network.SetDefaultAsync(Nobody);

        _network.Node.Namespace.Run("nft", "flush", "ruleset");
        // The last client uses the relay, whose connections end with the daemon.
        Task<Socket>[] flushed = [.. _network.Clients[..^1].Select(client => _network.OpenAsync(client.From, client.To))];
        Assert.Contains("restored the nft table 'inet vmproxy'", await _network.Node.RepairAsync());
        Assert.Empty(await _network.Node.RepairAsync());
        _network.Node.Router.Kill();
        Task<Socket>[] orphaned = OpenAll();
        await _network.RestartAsync(Nobody);
        await _network.SetDefaultAsync("2.0");

        await AssertReachAsync([.. flushed, .. orphaned], "2.0");
    }

    [Fact]
    public async Task Hold_EphemeralPortsAndHostFirewall_AreNotBypassed()
    {
        const int managed = 40001,
            unmanaged = 40002;
        _network.Ports += $" tcp/{managed}=App";
        await StartAsync(WithoutOffload);
        _network.Own(_network.Serve("1.0", port: unmanaged).ServeTagged("1.0"));
        _network.Own(_network.Serve("2.0", port: managed).ServeTagged("2.0"));
        await AssertReachAsync([_network.OpenAsync(_network.Host, Ip4)], "1.0");
        await AssertReachAsync([_network.OpenAsync(_network.Host, Ip4, port: unmanaged)], "1.0");
        AddFirewall(_network.Node.Namespace, "forward", $"iifname eth0 tcp dport {Port} reject with tcp reset");
        await _network.SetDefaultAsync(Nobody);

        Task<Socket> stale = _network.OpenAsync(_network.Host, Ip4, port: unmanaged),
            forbidden = _network.OpenAsync(_network.Host, Ip4),
            allowed = _network.OpenAsync(_network.Host, Ip4, port: managed);
        await _network.SetDefaultAsync("2.0");

        await AssertReachAsync([allowed], "2.0");
        await Assert.ThrowsAsync<SocketException>(() => forbidden);
        Assert.False(stale.IsCompletedSuccessfully);
    }

    private async Task StartAsync(string option)
    {
        await _network.StartAsync(option);
        _network.Own(_network.Serve("1.0").ServeTagged("1.0"));
        _network.Own(_network.Serve("2.0").ServeTagged("2.0"));
    }

    private Task<Socket>[] OpenAll() => [.. _network.Clients.Select(client => _network.OpenAsync(client.From, client.To))];

    private static async Task AssertReachAsync(Task<Socket>[] clients, string version)
    {
        foreach (Task<Socket> client in clients)
        {
            using Socket socket = await client;
            Assert.StartsWith(version, await socket.AskAsync("x"), StringComparison.Ordinal);
        }
    }

    private static void DropRetransmissions(params NetworkNamespace[] places) =>
        Array.ForEach(places, place => AddFirewall(place, "output", $"tcp dport {Port} tcp flags == syn drop"));

    private static void AddFirewall(NetworkNamespace place, string hook, string rule) =>
        place.Run("nft", $"table inet test {{ chain rules {{ type filter hook {hook} priority 0; {rule}; }}; }}");

    /// <summary>Answers a datagram with its first byte, and returns its length.</summary>
    private static async Task<int> EchoAsync(Socket server)
    {
        byte[] buffer = new byte[8192];
        SocketReceiveFromResult received = await server.ReceiveFromAsync(
            buffer,
            new IPEndPoint(IPAddress.IPv6Any, 0),
            SocketsIn.Patience
        );
        await server.SendToAsync(buffer.AsMemory(0, 1), received.RemoteEndPoint, SocketsIn.Patience);
        return received.ReceivedBytes;
    }
}
