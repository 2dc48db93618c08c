using System.Net;
using System.Net.Sockets;
using VersionManager.Kernel.Netlink;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing.Offload;

/// <summary>Two guests exchange UDP datagrams between their managed ports, as in a DHT, while one of the nodes reboots.</summary>
public sealed class RebootTests
{
    private const int Port = 7010;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Datagrams_SentThroughoutAPeersReboot_ArriveAfterIt(bool survivorSentFirst)
    {
        using var network = new TestSwitch();
        using var survivor = new RoutedNode(network, "a", IPAddress.Parse("10.77.9.1"), "offload=true");
        using var rebooted = new RoutedNode(network, "b", IPAddress.Parse("10.77.9.2"), "offload=true", "flowCache=false");
        foreach (RoutedNode node in new[] { survivor, rebooted })
        {
            await node.AddGuestAsync("1.0", 1);
            await node.Router.DoAsync("start " + node.Table("1.0", "1.0"));
        }
        await OffloadAsync(survivor, rebooted);
        using Socket a = survivor["1.0"].Udp(Port),
            b = rebooted["1.0"].Udp(Port);
        IPEndPoint atA = new(survivor.Address, Port),
            atB = new(rebooted.Address, Port);
        // The first sender owns the tracked flow, and the other guest's datagrams travel as its replies.
        if (survivorSentFirst)
            await DeliverAsync(a, b, atA, atB, "first");
        await DeliverAsync(b, a, atB, atA, "before");
        await DeliverAsync(a, b, atA, atB, "before");

        LoseKernelState(rebooted);
        await a.SendAsync(atB, "during the boot");
        await Wait.UntilAsync(
            () =>
                Task.FromResult(
                    rebooted.Namespace.Inside(TrackedFlows.Read).Any(f => f.SourcePort == Port || f.DestinationPort == Port)
                ),
            () => "The booting node did not track the datagram."
        );
        await rebooted.Router.DoAsync("start " + rebooted.Table("1.0", "1.0"));
        await OffloadAsync(rebooted, survivor);

        await DeliverAsync(a, b, atA, atB, "after");
        await DeliverAsync(b, a, atB, atA, "after");
    }

    [Fact]
    public async Task Datagrams_OfAGuestThatRestartsJustAfterBecomingReady_KeepTheirSourcePort()
    {
        using var network = new TestSwitch();
        using var survivor = new RoutedNode(network, "a", IPAddress.Parse("10.77.9.1"), "offload=true");
        using var peer = new RoutedNode(network, "b", IPAddress.Parse("10.77.9.2"), "offload=true");
        foreach (RoutedNode node in new[] { survivor, peer })
        {
            await node.AddGuestAsync("1.0", 1);
            await node.Router.DoAsync("start " + node.Table("1.0", "1.0"));
        }
        await OffloadAsync(survivor, peer);
        using Socket a = survivor["1.0"].Udp(Port),
            b = peer["1.0"].Udp(Port);
        IPEndPoint atA = new(survivor.Address, Port),
            atB = new(peer.Address, Port);
        await WithdrawAsync();
        await DeliverAsync(b, a, atB, atA, "joining");
        await peer.Router.DoAsync("table " + peer.Table("1.0", "1.0"));
        await OffloadAsync(survivor, peer);

        await WithdrawAsync();
        await a.SendAsync(atB, "are you there?");
        await b.SendAsync(atA, "joining again");

        (string Text, IPEndPoint From) received;
        do received = await a.ReceiveAsync();
        while (received.Text == "joining");
        Assert.Equal(("joining again", atB), received);

        async Task WithdrawAsync()
        {
            await peer.Router.DoAsync("table " + peer.Table("-"));
            await OffloadedNetwork.NotCarriedAsync(survivor, peer, "1.0");
        }
    }

    [Fact]
    public async Task Datagram_OnAFlowFromBeforeTheReboot_DoesNotReachTheDefaultVersion()
    {
        await using var network = new UncachedNetwork();
        using RoutedNode survivor = await network.StartNodeAsync("a", IPAddress.Parse("10.77.9.1")),
            rebooted = await network.StartNodeAsync("b", IPAddress.Parse("10.77.9.2"));
        await OffloadAsync(survivor, rebooted);
        using Socket a = survivor["1.0"].Udp(Port),
            b = rebooted["1.0"].Udp(Port),
            other = rebooted["2.0"].Udp(Port);
        IPEndPoint atB = new(rebooted.Address, Port);
        await DeliverAsync(b, a, atB, new IPEndPoint(survivor.Address, Port), "before");
        await Wait.UntilAsync(() => rebooted.KnownNodes.Count > 0);

        LoseKernelState(rebooted);
        rebooted.Namespace.Nft("add rule ip firewall input tcp dport 7077 drop");
        await rebooted.Router.DoAsync("start " + rebooted.Table("2.0", "1.0", "2.0"));
        await a.SendAsync(atB, "from 1.0");

        await Wait.UntilAsync(async () =>
            other.Available > 0 || (await rebooted.Router.DoAsync("snapshot")).Contains("dropped Unversioned 1")
        );
        Assert.Equal(0, other.Available);
    }

    /// <summary>Leaves a node as it is while it boots: connection tracking is on and empty, and no rules are loaded.</summary>
    private static void LoseKernelState(RoutedNode node)
    {
        node.Restart();
        node.Namespace.Nft(
            """
            delete table ip vmproxy
            add table ip firewall
            add chain ip firewall input { type filter hook input priority 0; }
            add rule ip firewall input ct state established accept
            """
        );
        node.Namespace.Inside(() =>
        {
            foreach (TrackedFlow flow in TrackedFlows.Read())
                Conntrack.Forget(flow);
            return true;
        });
    }

    /// <summary>Starts an offload session with datagrams to another port, and waits until both kernels use it.</summary>
    private static async Task OffloadAsync(RoutedNode from, RoutedNode to)
    {
        using Socket socket = from["1.0"].Udp(Port + 1);
        await Wait.UntilAsync(
            async () =>
            {
                await socket.SendAsync(new IPEndPoint(to.Address, Port + 1), "hello");
                return from.IsCarried("1.0", to.Address) && to.IsCarried("1.0", from.Address);
            },
            () => "The nodes did not offload their traffic."
        );
    }

    /// <summary>Retransmits, as an application would, until the text arrives from the sender's own address and port.</summary>
    private static Task DeliverAsync(Socket sender, Socket receiver, IPEndPoint from, IPEndPoint to, string text) =>
        Wait.UntilAsync(
            async () =>
            {
                await sender.SendAsync(to, text);
                while (receiver.Available > 0)
                    if ((await receiver.ReceiveAsync()).Equals((text, from)))
                        return true;
                return false;
            },
            () => $"'{text}' from {from} did not reach {to}."
        );
}
