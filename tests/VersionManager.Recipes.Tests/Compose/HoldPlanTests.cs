using System.Net;
using VersionManager.Compose.Docker;

namespace VersionManager.Recipes.Tests.Compose;

public sealed class HoldPlanTests
{
    [Fact]
    public void Pins_TakeOnlyHostNames_AndComeOffWithoutATrace()
    {
        const string Hosts = "127.0.0.1\tlocalhost\n";
        string pins = HoldPlan.Pins(new("n", ["10.0.0.2"], ["db", "x\n10.6.6.6 bank", "shop-db-1"], false), "tag", []);

        Assert.Equal("10.0.0.2\tdb shop-db-1 # tag\n", pins);
        Assert.Equal(Hosts, HoldPlan.WithoutPins(Hosts + pins, "tag"));
    }

    [Fact]
    public void Pins_LeaveOutANameThatAnotherContainerHas() =>
        Assert.Equal(
            "10.0.0.2\tshop-db-1 # tag\n",
            HoldPlan.Pins(new("n", ["10.0.0.2"], ["db", "shop-db-1"], false), "tag", ["DB"])
        );

    [Theory]
    [InlineData("10.0.0.2", "10.0.0.1 10.0.0.2 10.0.0.3", 0)]
    [InlineData("10.0.0.5", "10.0.0.1 10.0.0.3 10.0.0.5 10.0.0.9", 2)]
    public void CountGaps_CountsFreeAddressesBelowTheServers(string server, string used, int gaps) =>
        Assert.Equal(
            gaps,
            HoldPlan.CountGaps(IPNetwork.Parse("10.0.0.0/24"), IPAddress.Parse(server), used.Split(' ').Select(IPAddress.Parse))
        );

    [Fact]
    public void Rules_AdmittingTheProxy_HoldOnlyThePublishedPortForTheHost()
    {
        string rules = HoldPlan.Rules("t", [IPEndPoint.Parse("10.0.0.2:5432")], [IPEndPoint.Parse("127.0.0.1:15432")], true);

        string output = rules.Split("chain output")[1];
        Assert.Contains("dport 15432", output, StringComparison.Ordinal);
        Assert.DoesNotContain("10.0.0.2", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.0.0.0:5432", "127.0.0.1:5432>127.0.0.1:40000 127.0.0.1:40000>127.0.0.1:5432", 1)]
    [InlineData("0.0.0.0:5432", "127.0.0.1:5432>127.0.0.1:40000 10.0.0.1:40002>10.0.0.2:5432", 0)]
    [InlineData("127.0.0.2:5432", "127.0.0.1:5432>127.0.0.1:40000", 0)]
    [InlineData("0.0.0.0:5432", "10.0.0.1:40002>10.0.0.2:5432", -1)]
    public void ProxyBacklog_CountsClientsWithoutAConnectionToTheContainer(string published, string open, int expected)
    {
        var connections = open.Split(' ').Select(each => each.Split('>').Select(IPEndPoint.Parse).ToArray());

        int backlog = HoldPlan.ProxyBacklog(
            [.. connections.Select(ends => (ends[0], ends[1]))],
            [IPEndPoint.Parse("10.0.0.2:5432")],
            [IPEndPoint.Parse(published)]
        );

        Assert.Equal(expected, backlog);
    }

    [Fact]
    public void Clients_AreTheEstablishedConnectionsToThePort()
    {
        string[] rows =
        [
            "  sl  local_address rem_address   st tx_queue rx_queue",
            "   0: 00000000:1538 00000000:0000 0A 00000000:00000000",
            "   1: 0200000A:1538 0300000A:9C40 01 00000000:00000000",
            "   2: 0200000A:1538 0300000A:9C42 06 00000000:00000000",
            "   3: 0200000A:9C44 0400000A:1538 01 00000000:00000000",
        ];

        Assert.Equal(["0300000A:9C40"], HoldPlan.Clients(rows, 5432));
    }

    [Fact]
    public void Rules_HoldAPublishedPortOnlyAtItsAddress_AndExpire()
    {
        string rules = HoldPlan.Rules("t", [IPEndPoint.Parse("[fd00::2]:5432")], [IPEndPoint.Parse("127.0.0.1:15432")]);

        Assert.Contains("ip daddr 127.0.0.1 tcp dport 15432 ", rules, StringComparison.Ordinal);
        Assert.Contains("ip6 daddr fd00::2 tcp dport 5432 ", rules, StringComparison.Ordinal);
        Assert.DoesNotContain("fib", rules, StringComparison.Ordinal);
        Assert.Equal(rules.Split(" drop").Length, rules.Split("@live drop").Length);
    }
}
