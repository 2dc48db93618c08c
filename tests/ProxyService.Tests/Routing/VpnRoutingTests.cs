using System.Net;
using System.Net.Sockets;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Nodes whose VPN has routing rules and a routing table of its own.</summary>
public sealed class VpnRoutingTests
{
    [Theory]
    // As Tailscale with an exit node.
    [InlineData("100.101.102.103", "100.101.102.104", "priority 5270 lookup 52")]
    // As wg-quick, whose rules go ahead of all others.
    [InlineData("10.77.9.1", "10.77.9.2", "not fwmark 51820 lookup 52", "lookup main suppress_prefixlength 0")]
    public async Task Guests_AfterAVpnAddedItsRules_ReachTheirVersion(string first, string second, params string[] rules)
    {
        await using var network = new OffloadedNetwork();
        using RoutedNode a = await network.StartNodeAsync("a", IPAddress.Parse(first)),
            b = await network.StartNodeAsync("b", IPAddress.Parse(second));
        foreach (RoutedNode node in new[] { a, b })
        {
            node.Namespace.Sysctl("net.ipv4.conf.all.src_valid_mark", 1);
            string otherAddress = $"10.78.0.{node.Address.GetAddressBytes()[3]}";
            node.Namespace.Ip("addr", "add", otherAddress + "/24", "dev", "eth0");
            node.Namespace.Ip("route", "add", "default", "dev", "eth0", "src", otherAddress, "table", "52");
            foreach (string rule in rules)
                node.Namespace.Ip(["rule", "add", .. rule.Split(' ')]);
            Assert.NotEmpty(await node.RepairAsync());
            Assert.Empty(await node.RepairAsync());
        }

        // The first connection is relayed, the next one offloaded.
        await OffloadedNetwork.MeetAsync(a, b);
        using IDisposable server = b["2.0"].ServeTagged(7001, "2.0");
        using Socket connection = await a["2.0"].ConnectAsync(b.Address, 7001);
        Assert.StartsWith($"2.0 {first}:", await connection.AskAsync("x"), StringComparison.Ordinal);

        // As in an uninstall. A running router would put the rules back at its next change of an offload session.
        a.Router.Kill();
        a.Restart();
        await a.Router.DoAsync("remove");
        const int ofKernel = 3;
        Assert.Equal(ofKernel + rules.Length, a.Namespace.Ip("rule").Trim().Split('\n').Length);
    }
}
