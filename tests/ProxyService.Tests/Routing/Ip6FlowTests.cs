using System.Net;
using System.Net.Sockets;
using System.Text;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Guests that have the host's IPv6 address, too.</summary>
public abstract class Ip6FlowTests(Ip6Nodes network)
{
    private static IPAddress Host => Ip6Nodes.HostIp6;

    protected Ip6Nodes Network { get; } = network;

    private IPAddress B => Network.B.Ip6!;

    [Fact]
    public async Task Stream_BetweenGuests_ReachesItsVersionAndComesFromTheHostsAddress()
    {
        using IDisposable one = Serve(Network.B["1.0"], 7001, "1.0"),
            two = Serve(Network.B["2.0"], 7001, "2.0");
        foreach (string version in new[] { "1.0", "2.0" })
        {
            using Socket stream = await ConnectAsync(Network.A[version], B, 7001);
            Assert.StartsWith($"{version} [{Network.A.Ip6}]", await stream.AskAsync("x"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Datagrams_OfTwoVersionsFromOnePortToOnePort_StayApartBothWays()
    {
        Dictionary<(RoutedNode, string), Socket> sockets = [];
        foreach (RoutedNode node in new[] { Network.A, Network.B })
        foreach (string version in new[] { "1.0", "2.0" })
            sockets[(node, version)] = Udp(node[version], 7002);
        foreach (((RoutedNode node, string version), Socket socket) in sockets)
        {
            RoutedNode other = node == Network.A ? Network.B : Network.A;
            // The first one finds out who the other host is.
            byte[] text = Encoding.ASCII.GetBytes($"{node.Address} {version}");
            await Wait.UntilAsync(async () =>
            {
                await socket.SendToAsync(text, new IPEndPoint(other.Ip6!, 7002), SocketsIn.Patience);
                return sockets[(other, version)].Poll(TimeSpan.FromSeconds(0.2), SelectMode.SelectRead);
            });
            byte[] buffer = new byte[99];
            SocketReceiveFromResult got = await sockets[(other, version)]
                .ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.IPv6Any, 0), SocketsIn.Patience);
            Assert.Equal(text, buffer[..got.ReceivedBytes]);
            Assert.Equal(new IPEndPoint(node.Ip6!, 7002), got.RemoteEndPoint);
        }
        foreach (Socket socket in sockets.Values)
            socket.Dispose();
    }

    [Fact]
    public async Task Client_WithoutADaemon_ReachesTheDefaultVersionAndIsSeenAsItself()
    {
        using IDisposable one = Serve(Network.A["1.0"], 7003, "1.0"),
            two = Serve(Network.A["2.0"], 7003, "2.0");
        using Socket stream = await ConnectAsync(Network.Host, Network.A.Ip6!, 7003);
        Assert.StartsWith($"1.0 [{Host}]", await stream.AskAsync("x"), StringComparison.Ordinal);
        Assert.Contains($"client 1.0 {Host} 1", await Network.A.Router.DoAsync("clients"));
        // A program of another node is a client, too.
        using Socket program = await ConnectAsync(Network.B.Namespace, Network.A.Ip6!, 7003);
        Assert.StartsWith($"1.0 [{B}]", await program.AskAsync("x"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Guest_ToAHostWithoutADaemon_ReachesItAtEachPort()
    {
        using IDisposable managed = Serve(Network.Host, 7004, "host"),
            other = Serve(Network.Host, 40_004, "other");
        using Socket first = await ConnectAsync(Network.A["2.0"], Host, 7004);
        Assert.StartsWith($"host [{Network.A.Ip6}]", await first.AskAsync("x"), StringComparison.Ordinal);
        using Socket second = await ConnectAsync(Network.A["2.0"], Host, 40_004);
        Assert.StartsWith("other", await second.AskAsync("x"), StringComparison.Ordinal);
        SocketException refused = await Assert.ThrowsAsync<SocketException>(() => ConnectAsync(Network.A["1.0"], Host, 40_005));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    [Theory]
    [InlineData("fd77::9", 40_006)]
    [InlineData("fd77::2", 7009)]
    public async Task Guest_ToAPortWhereNobodyListens_IsRefused(string host, int port)
    {
        var to = new IPEndPoint(IPAddress.Parse(host), port);
        SocketException stream = await Assert.ThrowsAsync<SocketException>(() =>
            ConnectAsync(Network.A["2.0"], to.Address, to.Port)
        );
        Assert.Equal(SocketError.ConnectionRefused, stream.SocketErrorCode);

        using Socket socket = Udp(Network.A["2.0"], 0);
        await socket.ConnectAsync(to, SocketsIn.Patience);
        await socket.SendAsync("x"u8.ToArray(), SocketsIn.Patience);
        SocketException datagram = await Assert.ThrowsAsync<SocketException>(async () =>
            await socket.ReceiveAsync(new byte[9], SocketsIn.Patience)
        );
        Assert.Equal(SocketError.ConnectionRefused, datagram.SocketErrorCode);
    }

    [Fact]
    public async Task Stream_ToAVersionThatIsStarting_WaitsForIt()
    {
        using IDisposable one = Serve(Network.B["1.0"], 7005, "1.0"),
            three = Serve(Network.B["3.0"], 7005, "3.0");
        Task<Socket> connecting = ConnectAsync(Network.A["3.0"], B, 7005);
        await Task.WhenAny(connecting, Task.Delay(TimeSpan.FromSeconds(0.5), SocketsIn.Patience));
        Assert.False(connecting.IsCompleted);
        await Network.B.Router.DoAsync("table " + Network.B.Table("1.0", "1.0", "2.0", "3.0"));
        using Socket stream = await connecting;
        Assert.StartsWith("3.0", await stream.AskAsync("x"), StringComparison.Ordinal);
        await Network.B.Router.DoAsync("table " + Network.B.Table("1.0", "1.0", "2.0"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stream_ToANodeWithOneGuestWithoutIp6_IsRefusedAsLongAsThatIsThere(bool senderForgetsIt)
    {
        using IDisposable two = Serve(Network.B["2.0"], 7012, "2.0");
        await Wait.UntilAsync(IsServedAsync);
        if (senderForgetsIt)
            Network.A.Restart(forgetful: true);
        string all = Network.B.Table("1.0", "1.0", "2.0");
        await Network.B.Router.DoAsync("table " + all.Replace(":starting", ":starting:ip4", StringComparison.Ordinal));
        if (senderForgetsIt)
            await Network.A.Router.DoAsync("start " + Network.A.Table("1.0", "1.0", "2.0"));
        // A restarted daemon contacts a node when it next hears of a flow to it, which can take a minute.
        Network.A.Namespace.Nft("flush set ip6 vmproxy heard");
        await Wait.UntilAsync(async () => !await IsServedAsync());
        await Network.B.Router.DoAsync("table " + all);
        await Wait.UntilAsync(IsServedAsync);

        async Task<bool> IsServedAsync()
        {
            try
            {
                using Socket stream = await ConnectAsync(Network.A["2.0"], B, 7012);
                return (await stream.AskAsync("x")).StartsWith("2.0", StringComparison.Ordinal);
            }
            catch (SocketException error) when (error.SocketErrorCode == SocketError.ConnectionRefused)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task Flush_OfAllRules_SendsNoStreamToAnotherVersion()
    {
        using IDisposable one = Serve(Network.B["1.0"], 7006, "1.0"),
            two = Serve(Network.B["2.0"], 7006, "2.0");
        using Socket before = await ConnectAsync(Network.A["2.0"], B, 7006);
        Assert.StartsWith("2.0", await before.AskAsync("x"), StringComparison.Ordinal);
        Network.B.Namespace.Run("nft", "flush", "ruleset");
        Task<Socket> connecting = ConnectAsync(Network.A["2.0"], B, 7006);
        await Task.WhenAny(connecting, Task.Delay(TimeSpan.FromSeconds(0.1), SocketsIn.Patience));
        Assert.Contains(
            "the nft table 'ip6 vmproxy'",
            string.Join('\n', await Network.B.RepairAsync()),
            StringComparison.Ordinal
        );
        using Socket meanwhile = await connecting;
        Assert.StartsWith("2.0", await meanwhile.AskAsync("x"), StringComparison.Ordinal);
        Assert.StartsWith("2.0", await before.AskAsync("still"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_ThatSendsFirstAfterTheNodeForgotTheConnection_ReachesItsPeerAndItsClient()
    {
        using Socket listener = Network.B["1.0"].Inside(() => Bound(SocketType.Stream, 7012));
        listener.Listen();
        using Socket peer = await ConnectAsync(Network.A["1.0"], B, 7012),
            toPeer = await listener.AcceptAsync(SocketsIn.Patience),
            client = await ConnectAsync(Network.A.Namespace, B, 7012),
            toClient = await listener.AcceptAsync(SocketsIn.Patience);
        Network.B.Restart();
        await Network.B.Router.DoAsync("start " + Network.B.Table("1.0", "1.0", "2.0"));
        Network.B.Namespace.Nft("flush set ip6 vmproxy accepted");

        toPeer.Send("peer"u8);
        toClient.Send("client"u8);

        Assert.Equal("peer", await peer.AskAsync(""));
        Assert.Equal("client", await client.AskAsync(""));
    }

    [Fact]
    public async Task Restart_OfARouter_DisturbsNoFlow()
    {
        using IDisposable two = Serve(Network.B["2.0"], 7007, "2.0");
        using Socket before = await ConnectAsync(Network.A["2.0"], B, 7007);
        foreach (RoutedNode node in new[] { Network.A, Network.B })
        {
            node.Restart();
            await node.Router.DoAsync("start " + node.Table("1.0", "1.0", "2.0"));
            Assert.StartsWith("2.0", await before.AskAsync("x"), StringComparison.Ordinal);
            using Socket after = await ConnectAsync(Network.A["2.0"], B, 7007);
            Assert.StartsWith("2.0", await after.AskAsync("x"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Clients_OfANodeThatTurnedIp6Off_AreServedByTheDaemonAgain()
    {
        using RoutedNode other = Network.Add("d", IPAddress.Parse("10.77.9.4"));
        await other.AddGuestAsync("2.0", 2);
        await other.Router.DoAsync("start " + other.Table("2.0", "2.0"));
        using IDisposable two = other["2.0"].ServeTagged(7013, "2.0");
        other.Restart(without: "ip6=");
        await other.Router.DoAsync("start " + other.Table("2.0", "2.0"));
        using Socket stream = await ConnectAsync(Network.Host, other.Ip6!, 7013);
        Assert.StartsWith("2.0 169.254.77.1:", await stream.AskAsync("x"), StringComparison.Ordinal);
        Assert.Equal("0", other.Namespace.Run("sysctl", "-n", "net.ipv6.conf.all.forwarding").Trim());
    }

    [Fact]
    public async Task Stream_ToANodeWhoseGuestsHaveNoIp6_IsRefused()
    {
        using RoutedNode other = Network.AddWithoutIp6("c", IPAddress.Parse("10.77.9.3"));
        await other.AddGuestAsync("2.0", 2);
        await other.Router.DoAsync("start " + other.Table("2.0", "2.0"));
        other.Namespace.Ip("addr", "add", "fd77::3/64", "dev", "eth0", "nodad");
        SocketException refused = await Assert.ThrowsAsync<SocketException>(() =>
            ConnectAsync(Network.A["2.0"], IPAddress.Parse("fd77::3"), 7008)
        );
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    protected static IDisposable Serve(NetworkNamespace place, int port, string tag)
    {
        Socket listener = place.Inside(() => Bound(SocketType.Stream, port));
        listener.Listen(16);
        return listener.ServeTagged(tag);
    }

    private static Socket Udp(NetworkNamespace place, int port) => place.Inside(() => Bound(SocketType.Dgram, port));

    private static Socket Bound(SocketType type, int port)
    {
        Socket socket = new(AddressFamily.InterNetworkV6, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        return socket;
    }

    protected static async Task<Socket> ConnectAsync(NetworkNamespace place, IPAddress address, int port)
    {
        Socket socket = place.Inside(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp));
        await socket.ConnectAsync(new IPEndPoint(address, port), SocketsIn.Patience);
        return socket;
    }
}

/// <summary>Most packets go past the rules.</summary>
public sealed class Ip6CachedFlowTests(Ip6Nodes network) : Ip6FlowTests(network), IClassFixture<Ip6Nodes>
{
    [Fact]
    public async Task Usage_OfBothGuests_HasWhatTheyExchanged()
    {
        using IDisposable two = Serve(Network.B["2.0"], 7011, "2.0");
        await Wait.UntilAsync(async () =>
        {
            using Socket stream = await ConnectAsync(Network.A["2.0"], Network.B.Ip6!, 7011);
            await stream.AskAsync("x");
            return (await Network.A.UsageAsync("2.0"))["BytesIn"] > 0 && (await Network.B.UsageAsync("2.0"))["BytesIn"] > 0;
        });
    }
}

/// <summary>Each packet meets the rules.</summary>
public sealed class Ip6UncachedFlowTests(Ip6UncachedNodes network) : Ip6FlowTests(network), IClassFixture<Ip6UncachedNodes>;
