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
    public void Rules_HoldAPublishedPortOnlyAtItsAddress_AndExpire()
    {
        string rules = HoldPlan.Rules("t", [IPEndPoint.Parse("[fd00::2]:5432")], [IPEndPoint.Parse("127.0.0.1:15432")]);

        Assert.Contains("ip daddr 127.0.0.1 tcp dport 15432 ", rules, StringComparison.Ordinal);
        Assert.Contains("ip6 daddr fd00::2 tcp dport 5432 ", rules, StringComparison.Ordinal);
        Assert.DoesNotContain("fib", rules, StringComparison.Ordinal);
        Assert.Equal(rules.Split(" drop").Length, rules.Split("@live drop").Length);
    }
}
