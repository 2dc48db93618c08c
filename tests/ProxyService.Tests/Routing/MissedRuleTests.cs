using System.Globalization;
using System.Net;
using System.Net.Sockets;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>A packet of 2.0 that misses its version rule must not reach the peer's default version, 1.0.</summary>
public sealed class MissedRuleTests(Ip6UncachedNodes network) : IClassFixture<Ip6UncachedNodes>
{
    private const int Port = 7003;
    private const string Masquerade =
        "\ntable inet other { chain nat { type nat hook postrouting priority srcnat; masquerade; }; }";

    [Theory]
    [InlineData("flush chain ip vmproxy to_peer", false)]
    [InlineData("flush chain ip vmproxy to_peer\nflush chain ip vmproxy divert", false)]
    // First contact: the host is not known to be a node yet.
    [InlineData("flush chain ip vmproxy to_peer\nflush chain ip vmproxy divert\nflush set ip vmproxy nodes", false)]
    [InlineData("delete table ip vmproxy", false)]
    [InlineData("delete table ip vmproxy" + Masquerade, false)]
    [InlineData("flush chain ip6 vmproxy to_node", true)]
    [InlineData("delete table ip6 vmproxy" + Masquerade, true)]
    public Task Packet_ThatMissesTheSendersRule_IsDroppedAndCounted(string damage, bool overIp6) =>
        AssertDroppedAsync(network.A, damage, overIp6 ? network.B.Ip6! : network.B.Address);

    [Fact]
    public Task Packet_ThatMissesTheReceiversLabelRule_IsDroppedAndCounted() =>
        AssertDroppedAsync(network.B, "flush chain ip6 vmproxy from_node", network.B.Ip6!);

    private async Task AssertDroppedAsync(RoutedNode damaged, string damage, IPAddress peer)
    {
        await OffloadedNetwork.MeetAsync(network.A, network.B);
        foreach (SocketType type in new[] { SocketType.Dgram, SocketType.Stream })
        {
            using Socket wrong = Listen(network.B["1.0"], type),
                right = Listen(network.B["2.0"], type);
            await Wait.UntilAsync(() =>
            {
                using Socket attempt = Send(type, peer);
                return right.Poll(TimeSpan.FromMilliseconds(200), SelectMode.SelectRead);
            });
            await damaged.Router.DoAsync("repair False");
            long before = await DroppedAsync(damaged);

            damaged.Namespace.Nft(damage);
            try
            {
                using Socket sender = Send(type, peer);
                await Wait.UntilAsync(async () => wrong.Poll(0, SelectMode.SelectRead) || await DroppedAsync(damaged) > before);
                Assert.False(wrong.Poll(0, SelectMode.SelectRead), $"2.0 reached 1.0 ({type}).");
            }
            finally
            {
                damaged.Namespace.Nft("table inet other {}\ndelete table inet other");
                await damaged.RepairAsync();
            }
        }
    }

    private static Socket Listen(NetworkNamespace guest, SocketType type)
    {
        Socket socket = guest.Inside(() => new Socket(type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp));
        SocketsIn.Bind(socket, Port);
        if (type == SocketType.Stream)
            socket.Listen();
        return socket;
    }

    private Socket Send(SocketType type, IPAddress peer)
    {
        Socket socket = network.A["2.0"].Inside(() => new Socket(peer.AddressFamily, type, ProtocolType.Unspecified));
        if (type == SocketType.Dgram)
            socket.SendTo("x"u8, new IPEndPoint(peer, Port));
        else
        {
            // Without a closing handshake, whose retransmissions would be counted too.
            socket.LingerState = new LingerOption(true, 0);
            _ = socket.ConnectAsync(peer, Port);
        }
        return socket;
    }

    private static async Task<long> DroppedAsync(RoutedNode node) =>
        (await node.Router.DoAsync("snapshot"))
            .Where(line => line.StartsWith("dropped Unversioned ", StringComparison.Ordinal))
            .Sum(line => long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture));
}
