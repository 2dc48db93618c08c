using System.Globalization;
using System.Net;
using System.Net.Sockets;
using VersionManager.DataPath.Rules;

namespace VersionManager.ProxyService.Tests.Routing.Offload;

/// <summary>Rules and routes of the node that another program removes.</summary>
[Collection(nameof(OffloadedNetwork))]
public sealed class RepairTests(OffloadedNetwork network)
{
    private const int Port = 7018;

    [Theory]
    [InlineData("nft flush ruleset", "the nft table 'ip vmproxy'")]
    [InlineData("nft delete table ip vmproxy", "the nft table 'ip vmproxy'")]
    [InlineData("nft flush chain ip vmproxy headerless", "the nft table 'ip vmproxy'")]
    [InlineData("nft flush set ip vmproxy managed", "the elements of 'managed' in the nft table 'ip vmproxy'")]
    [InlineData("nft flush map ip vmproxy outward", "the elements of 'outward' in the nft table 'ip vmproxy'")]
    [InlineData("ip rule del priority 7077", "the routing rule 'fwmark 0x766d0001 lookup 7077'")]
    [InlineData("ip route flush table 7077", "the local route of table 7077")]
    [InlineData("ip addr del 169.254.77.1/32 dev lo", "the address 169.254.77.1 of lo")]
    [InlineData("sysctl -qw net.ipv4.conf.eth0.forwarding=0", "the setting net.ipv4.conf.eth0.forwarding=1")]
    public async Task Removals_ByAnotherProgram_ArePutBackAndStreamsGoOn(string removal, string restored)
    {
        using IDisposable server = network.B["1.0"].ServeTagged(Port, "1.0");
        using Socket before = await network.A["1.0"].ConnectAsync(network.B.Address, Port);
        Assert.EndsWith("before", await before.AskAsync("before"), StringComparison.Ordinal);
        string[] words = removal.Split(' ');
        foreach (RoutedNode node in new[] { network.A, network.B })
        {
            node.Namespace.Run(words[0], words[1..]);
            Assert.Equal(["restored " + restored], await node.RepairAsync());
            Assert.Empty(await node.RepairAsync());
        }

        Assert.EndsWith("after", await before.AskAsync("after"), StringComparison.Ordinal);
        using Socket next = await network.A["1.0"].ConnectAsync(network.B.Address, Port);
        Assert.EndsWith("next", await next.AskAsync("next"), StringComparison.Ordinal);
        await OffloadedNetwork.PathAsync(network.A, network.B, "1.0", "Offloaded");
    }

    [Theory]
    [InlineData("flush ruleset")]
    [InlineData("delete table ip vmproxy")]
    public async Task Clients_WhileTheRulesAreMissing_WaitAndAreNotRefused(string removal)
    {
        using IDisposable server = network.B["1.0"].ServeTagged(Port, "1.0");
        using Socket client = await network.Host.ConnectAsync(network.B.Address, Port),
            peer = await network.A["1.0"].ConnectAsync(network.B.Address, Port);
        Assert.EndsWith("before", await client.AskAsync("before"), StringComparison.Ordinal);
        Assert.EndsWith("before", await peer.AskAsync("before"), StringComparison.Ordinal);

        network.B.Namespace.Run("nft", removal.Split(' '));
        Task<string> ofClient = client.AskAsync("after"),
            ofPeer = peer.AskAsync("after");
        Task<Socket> next = network.Host.ConnectAsync(network.B.Address, Port);
        await Task.Delay(TimeSpan.FromMilliseconds(300), TestContext.Current.CancellationToken);
        Assert.False(next.IsCompleted, "The host answered what is meant for a guest.");

        await network.B.RepairAsync();
        using Socket connected = await next;
        Assert.EndsWith("next", await connected.AskAsync("next"), StringComparison.Ordinal);
        Assert.EndsWith("after", await ofClient, StringComparison.Ordinal);
        Assert.EndsWith("after", await ofPeer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task LocalClient_ThatConnectsWhileTheRulesAreMissing_IsServedAfterTheRepair()
    {
        using IDisposable server = network.B["1.0"].ServeTagged(Port, "1.0");
        network.B.Namespace.Run("nft", "flush", "ruleset");
        // The kernel has sent the first SYN when the call returns.
        Task<Socket> connecting = network.B.Namespace.ConnectAsync(network.B.Address, Port);

        await network.B.RepairAsync();

        using Socket client = await connecting;
        Assert.EndsWith("local", await client.AskAsync("local"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Guard_ThatEndedWithTheProcessOfNft_IsPutBack()
    {
        string[] guard = ["list", "table", "ip", "vmproxy_guard"];
        string before = network.A.Namespace.Run("nft", guard);
        network.A.Namespace.Run("pkill", "-KILL", "-P", network.A.Router.Id.ToString(CultureInfo.InvariantCulture));
        await Wait.UntilAsync(() =>
            !network.A.Namespace.Run("nft", "list", "tables").Contains("vmproxy_guard", StringComparison.Ordinal)
        );
        await network.A.RepairAsync();
        Assert.Equal(before, network.A.Namespace.Run("nft", guard));
    }

    [Fact]
    public async Task Rules_ThatAreRebuilt_KnowTheHostsLearnedFromTraffic()
    {
        string[] sets = ["nodes", "alive", "subscribers", "peer_ports"];
        string peer = network.B.Address.ToString();
        Assert.All(sets, set => Assert.Contains(peer, AddressesOf(network.A, set)));

        network.A.Namespace.Run("nft", "delete", "table", "ip", "vmproxy");
        await network.A.Router.DoAsync("repair False");

        Assert.All(sets, set => Assert.Contains(peer, AddressesOf(network.A, set)));
    }

    [Fact]
    public async Task Rules_ThatAreRebuilt_KnowUnmanagedHosts()
    {
        using IDisposable server = network.Host.ServeTagged(Port, "host");
        string host = RoutedNetwork.HostAddress.ToString();
        bool isKnown = false;
        // A host is taken for unmanaged for two seconds at first, then for four, eight, ...: on a busy machine it may be over.
        for (int round = 0; round < 8 && !isKnown; round++)
        {
            using Socket stream = await network.A["1.0"].ConnectAsync(RoutedNetwork.HostAddress, Port);
            Assert.EndsWith("first", await stream.AskAsync("first"), StringComparison.Ordinal);

            network.A.Namespace.Run("nft", "delete", "table", "ip", "vmproxy");
            Assert.NotEmpty(await network.A.Router.DoAsync("repair False"));

            isKnown = AddressesOf(network.A, "unmanaged").Contains(host);
        }
        Assert.True(isKnown, $"The rules do not know that {host} is unmanaged.");
    }

    // While a restarted daemon replaces the table, the chains of both tables are there, in whichever order the kernel has them.
    // The old one still decides that the kernel carries the flow, and the new one does not know it yet.
    [Theory]
    [InlineData(-301)]
    [InlineData(-299)]
    public async Task Datagram_ThatMeetsTheRulesOfBeforeAndOfAfter_Arrives(int priorityOfBefore)
    {
        using IDisposable server = network.B["1.0"].ServeTaggedUdp(Port, "1.0");
        using Socket client = network.A["1.0"].Udp();
        await client.ConnectAsync(network.B.Address, Port, SocketsIn.Patience);
        Assert.EndsWith("before", await client.AskAsync("before"), StringComparison.Ordinal);
        network.A.Namespace.Nft(
            $$"""
            table ip earlier {
              chain divert {
                type filter hook prerouting priority {{priorityOfBefore}}
                iifname "vg*" jump from_guest
              }
              chain from_guest {
                {{OffloadRuleScript.Decided}}
                meta l4proto udp ct original zone set 2
              }
            }
            flush set ip vmproxy udp_out
            flush set ip vmproxy carried
            """
        );
        try
        {
            // The flow cache forgets the flow, so that its next datagram meets the rules.
            await network.A.Router.DoAsync("table " + network.A.Table("1.0", "1.0", "2.0"));
            Assert.EndsWith("between", await client.AskAsync("between"), StringComparison.Ordinal);
        }
        finally
        {
            network.A.Namespace.Nft("delete table ip earlier");
            await network.A.RepairAsync();
        }

        Assert.EndsWith("after", await client.AskAsync("after"), StringComparison.Ordinal);
    }

    private static string[] AddressesOf(RoutedNode node, string set) =>
        [
            .. node
                .Namespace.Run("nft", "list", "set", "ip", "vmproxy", set)
                .Split(' ', '\t', '\n', ',')
                .Where(word => IPAddress.TryParse(word, out _) && word.Contains('.', StringComparison.Ordinal))
                // A port of a peer stays in its set for a while after the peer has given it up.
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
}
