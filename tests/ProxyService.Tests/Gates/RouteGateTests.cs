using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Tests.Gates;

public sealed class RouteGateTests
{
    private static readonly Site Shop = new([
        new("GET", "/", 149),
        new("GET", "/items", 100, Urls: 10),
        new("POST", "/checkout", 1),
    ])
    {
        ChecksPerSecond = 10,
    };

    [Theory]
    [InlineData(404, null, "requests got 404")]
    [InlineData(302, null, "requests got 302")]
    [InlineData(403, 1, "-AcceptStatus 'GET /items/{id} 403'")]
    [InlineData(500, 2, "POST /checkout")]
    [InlineData(Fault.Leak, null, "MB of memory")]
    public void RollOut_BrokenRelease_FailsAndSaysWhere(int status, int? route, string verdict) =>
        AssertEnds(Shop with { Fault = new(status, route) }, GateOutcome.Failed, verdict);

    [Theory]
    [InlineData(0, "0 of 50 requests to n1.")]
    [InlineData(2, "fewer than 5 requests to n3.")]
    public void RollOut_NodeGetsOnlyHealthChecks_Pauses(int node, string verdict) =>
        AssertEnds(Shop with { IdleNode = node }, GateOutcome.Inconclusive, verdict);

    [Theory]
    [InlineData(404, GateOutcome.Passed)]
    [InlineData(500, GateOutcome.Inconclusive)]
    public void RollOut_ClientRequestsBadUrls_IsNotRolledBack(int status, GateOutcome expected) =>
        AssertEnds(Shop with { BadUrlStatus = status }, expected, "not known to work", nodes: 1);

    [Theory]
    [InlineData(410, "/items/* 410", GateOutcome.Passed)]
    [InlineData(503, "get /items/{id} 5xx", GateOutcome.Passed)]
    [InlineData(500, "/items/*", GateOutcome.Passed)]
    [InlineData(500, "/items/* 4xx", GateOutcome.Failed)]
    [InlineData(410, "POST /items/* 410", GateOutcome.Failed)]
    public void RollOut_AcceptedStatus_PassesOnlyThat(int status, string rule, GateOutcome expected)
    {
        var fleet = new ModelFleet(Shop with { Fault = new(status, 1) }, 1, 2, 50)
        {
            Policy = new() { Accepted = [StatusRule.Parse(rule)!] },
        };

        Assert.Equal(expected, fleet.RollOut());
    }

    [Fact]
    public void RunStep_BadUrlsFailInTheOldVersionToo_DoNotRaiseTheLimit()
    {
        var fleet = new ModelFleet(Shop with { BadUrlStatus = 500 }, 1, 2, 50);
        fleet.RunStep(1, MemberStage.Promoted, tick: 1);

        Assert.Equal(1, fleet.Results.Single(result => result.Gate == GateRules.Errors).Limit);
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(3, 0)]
    [InlineData(3, 2)]
    public void RollOut_HostBecomesBusy_Completes(int nodes, int? busy) =>
        AssertEnds(
            Shop with
            {
                Slowdown = 10,
                BusyNode = busy,
            },
            GateOutcome.Passed,
            nodes == 1 ? "allows for a host" : "latency",
            nodes
        );

    [Fact]
    public void RollOut_UnexplainedSlowdownAndNoConcurrentBaseline_Pauses() =>
        AssertEnds(
            Shop with
            {
                Slowdown = 20,
                PollsShowLoad = false,
            },
            GateOutcome.Inconclusive,
            "whether the release or the host is slow",
            nodes: 1
        );

    private static void AssertEnds(Site site, GateOutcome expected, string verdict, int nodes = 3)
    {
        var fleet = new ModelFleet(site, 1, nodes, 50);

        Assert.True(fleet.RollOut() == expected && $"{fleet}".Contains(verdict, StringComparison.Ordinal), $"{fleet}");
    }
}
