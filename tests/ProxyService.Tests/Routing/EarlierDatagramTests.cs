using System.Net;
using System.Net.Sockets;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Datagrams between an application and a host without a daemon that began before its version served the port, as
/// where hosts get their daemons one by one. Connection tracking remembers where they went, as long as they last.</summary>
[Collection(nameof(RoutedNetwork))]
public sealed class EarlierDatagramTests(RoutedNetwork network)
{
    private const int Port = 7019;

    private static int s_lastHost = 100;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Version_ThatBeginsToServe_ReachesAndIsReachedByThoseWhoSentBefore(bool offload)
    {
        using RoutedNode node = await AddAsync(offload);
        await node.Router.DoAsync("start " + node.Table("-"));
        using Socket peer = network.Host.Udp(Port),
            version = node["1.0"].Udp(Port);
        IPEndPoint atPeer = new(RoutedNetwork.HostAddress, Port),
            atNode = new(node.Address, Port);
        await peer.SendAsync(atNode, "too early");
        await version.SendAsync(atPeer, "joins");
        (_, IPEndPoint from) = await peer.ReceiveAsync();
        Assert.NotEqual(atNode, from);

        await node.Router.DoAsync("table " + node.Table("1.0", "1.0"));
        await peer.SendAsync(atNode, "in time");
        Assert.Equal(("in time", atPeer), await version.ReceiveAsync());
        await version.SendAsync(atPeer, "serves");
        Assert.Equal(("serves", atNode), await peer.ReceiveAsync());
    }

    [Fact]
    public async Task Client_OfAVersionThatIsEnding_ReachesTheNextOneFromTheSamePort()
    {
        using RoutedNode node = await AddAsync(offload: true);
        await node.AddGuestAsync("2.0", 2);
        await node.Router.DoAsync("start " + node.Table("1.0", "1.0", "2.0"));
        using Socket client = network.Host.Udp(Port),
            one = node["1.0"].Udp(Port),
            two = node["2.0"].Udp(Port);
        IPEndPoint atNode = new(node.Address, Port);
        await client.SendAsync(atNode, "first");
        Assert.Equal("first", (await one.ReceiveAsync()).Text);
        // The flow stays where it began, until that version is told to end.
        await node.Router.DoAsync("table " + node.Table("2.0", "1.0", "2.0"));
        await client.SendAsync(atNode, "second");
        Assert.Equal("second", (await one.ReceiveAsync()).Text);

        await node.Router.DoAsync("table " + node.Table("2.0", "2.0"));
        await client.SendAsync(atNode, "third");
        Assert.Equal("third", (await two.ReceiveAsync()).Text);
    }

    /// <summary>Another program takes the rules away, and the daemon puts them back.</summary>
    [Fact]
    public async Task Peer_ThatSentWhileTheRulesWereGone_ReachesTheVersionAgain()
    {
        using RoutedNode node = await AddAsync(offload: false);
        await node.Router.DoAsync("start " + node.Table("1.0", "1.0"));
        using Socket peer = network.Host.Udp(Port),
            version = node["1.0"].Udp(Port);
        IPEndPoint atPeer = new(RoutedNetwork.HostAddress, Port),
            atNode = new(node.Address, Port);
        node.Namespace.Run("nft", "flush", "ruleset");
        await peer.SendAsync(atNode, "too early");
        await version.SendAsync(atPeer, "too early");

        await node.RepairAsync();
        await peer.SendAsync(atNode, "in time");
        Assert.Equal("in time", (await version.ReceiveAsync()).Text);
        await version.SendAsync(atPeer, "in time");
        // The earlier one may have left without the rules.
        (string text, IPEndPoint from) = await peer.ReceiveAsync();
        Assert.Equal(("in time", atNode), text == "in time" ? (text, from) : await peer.ReceiveAsync());
    }

    private async Task<RoutedNode> AddAsync(bool offload)
    {
        // The kernel removes a namespace in the background; until then an earlier node would answer ARP for its address.
        RoutedNode node = network.Add("c", IPAddress.Parse($"10.77.9.{++s_lastHost}"), _ => [$"offload={offload}"]);
        await node.AddGuestAsync("1.0", 1);
        return node;
    }
}
