using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Tests.Gates;

public sealed class BodyGateTests
{
    private static readonly Site Shop = new([new("GET", "/", 9), new("GET", "/items", 1, Urls: 10)]);

    [Theory]
    [InlineData(new[] { 5000 }, null, new[] { 0 }, null, GateOutcome.Failed)]
    [InlineData(new[] { 3 }, null, new[] { 0 }, null, GateOutcome.Failed)]
    [InlineData(new[] { 900 }, "gzip", new[] { 20 }, "gzip", GateOutcome.Failed)]
    [InlineData(new[] { 5000 }, null, new[] { 20 }, "gzip", GateOutcome.Failed)]
    [InlineData(new[] { 5000 }, null, new[] { 0, 5000 }, null, GateOutcome.Inconclusive)]
    [InlineData(new[] { 0, 80, 900, 5000 }, null, new[] { 0 }, null, GateOutcome.Inconclusive)]
    [InlineData(new[] { 40 }, null, new[] { 2 }, null, GateOutcome.Inconclusive)]
    [InlineData(new[] { 5000 }, null, new[] { 100 }, null, GateOutcome.Inconclusive)]
    [InlineData(new[] { 900 }, "gzip", new[] { 13 }, null, GateOutcome.Inconclusive)]
    [InlineData(new[] { 900 }, "gzip", new[] { 33 }, "gzip", GateOutcome.Inconclusive)]
    [InlineData(new[] { 5000 }, null, new[] { 12 }, "br", GateOutcome.Passed)]
    [InlineData(new[] { 22 }, "gzip", new[] { 2 }, null, GateOutcome.Passed)]
    [InlineData(new[] { 50_000 }, null, new[] { 200 }, null, GateOutcome.Passed)]
    [InlineData(new[] { 64 }, null, new[] { 9 }, null, GateOutcome.Passed)]
    [InlineData(new[] { 0 }, null, new[] { 0 }, null, GateOutcome.Passed)]
    [InlineData(new[] { 0, 2, 900, 5000 }, null, new[] { 0, 0, 2, 2, 900, 5000 }, null, GateOutcome.Passed)]
    public void RollOut_BodiesOfOneRouteChange_StopsOnlyIfContentIsLost(
        int[] old,
        string? oldEncoding,
        int[] now,
        string? encoding,
        GateOutcome expected
    )
    {
        var page = new Page("GET", "/cart", 5) { Body = new(old, oldEncoding), NewBody = new(now, encoding) };
        var fleet = new ModelFleet(new Site([.. Shop.Pages, page]), 1, 1, 50);

        Assert.True(fleet.RollOut() == expected, $"{fleet}");
        Assert.Equal(
            expected != GateOutcome.Passed,
            $"{fleet}".Contains("-AcceptStatus 'GET /cart 200'", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void RollOut_AWriteLosesItsBody_OnlyPauses()
    {
        var page = new Page("POST", "/cart", 5) { Body = new([5000], null), NewBody = new([0], null) };

        Assert.Equal(GateOutcome.Inconclusive, new ModelFleet(new Site([.. Shop.Pages, page]), 1, 1, 50).RollOut());
    }

    [Theory]
    [InlineData(null, null, "/other 200", GateOutcome.Failed)]
    [InlineData(null, 2, "/other 200", GateOutcome.Failed)]
    [InlineData(null, null, "/items/* 200", GateOutcome.Failed)]
    [InlineData(null, null, "/* 200", GateOutcome.Passed)]
    [InlineData(1, null, "GET /items/{id} 200", GateOutcome.Passed)]
    public void RollOut_EmptyBodies_FailsUnlessAccepted(int? route, int? node, string rule, GateOutcome expected)
    {
        var fleet = new ModelFleet(Shop with { Fault = new(Fault.Empty, route, node) }, 1, 3, 50)
        {
            Policy = new() { Accepted = [StatusRule.Parse(rule)!] },
        };

        Assert.True(fleet.RollOut() == expected, $"{fleet}");
    }
}
