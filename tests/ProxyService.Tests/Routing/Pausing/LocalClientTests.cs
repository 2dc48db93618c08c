using System.Net;
using System.Net.Sockets;
using VersionManager.DataPath.Rules;
using VersionManager.TestNetwork;
using static VersionManager.ProxyService.Tests.Routing.Pausing.PausedNetwork;

namespace VersionManager.ProxyService.Tests.Routing.Pausing;

public sealed class LocalClientTests : IDisposable
{
    private readonly PausedNetwork _network = new();

    public void Dispose() => _network.Dispose();

    [Theory]
    [InlineData("172.31.0.0/20", true)]
    [InlineData("203.0.113.0/24", false)]
    [InlineData("10.0.0.0/7", false)]
    public void Rule_ExistsOnlyForAPrivateSubnet(string subnet, bool exists)
    {
        var options = new NodeRuleOptions(IPAddress.Parse(Ip4), "vg", 7077, 15001)
        {
            Uplink = "eth0",
            CachedSubnet = IPNetwork.Parse(subnet),
        };
        Assert.Equal(exists, LocalClients.Rule(options).Length > 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connection_InTheSubnet_KeepsItsVersion_AndBypassesTheRulesWithoutCutovers(bool usesCutovers)
    {
        _network.HoldsClients = usesCutovers;
        await _network.StartAsync(WithIp6);
        _network.Own(_network.Node["1.0"].ServeTagged(Port, "old"));
        _network.Own(_network.Node["2.0"].ServeTagged(Port, "new"));
        Socket local = await _network.OpenAsync(_network.LocalHost, Ip4),
            remote = await _network.OpenAsync(_network.Host, Ip4);
        NetworkNamespace node = _network.Node.Namespace;
        node.Run("nft", "add table ip own; add chain ip own seen { type filter hook forward priority 0; }");
        node.Run("nft", $"add rule ip own seen tcp dport {Port} counter");

        Assert.StartsWith("old", await local.AskAsync("a"), StringComparison.Ordinal);
        Assert.Equal(!usesCutovers, node.Run("nft", "list table ip own").Contains("packets 0 ", StringComparison.Ordinal));
        await remote.AskAsync("b");
        Assert.DoesNotContain("packets 0 ", node.Run("nft", "list table ip own"), StringComparison.Ordinal);
        Assert.Contains(
            await _network.Node.Router.DoAsync("clients"),
            line => line.Contains(LocalAddress, StringComparison.Ordinal)
        );

        // The fence of a cutover would close the connection.
        _network.HoldsClients = false;
        await _network.SetDefaultAsync("2.0");
        Assert.StartsWith(
            "new",
            await (await _network.OpenAsync(_network.LocalHost, Ip4)).AskAsync("c"),
            StringComparison.Ordinal
        );
        await _network.RestartAsync("2.0");
        Assert.StartsWith("old", await local.AskAsync("d"), StringComparison.Ordinal);
        Assert.Equal(0, (await _network.Node.SettledUsageAsync("1.0"))["BytesIn"]);
    }
}
