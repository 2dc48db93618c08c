using VersionManager.Contracts;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Tests.Health;

namespace VersionManager.ProxyService.Tests.Gates;

public sealed class PageGateTests
{
    private static readonly ReleaseManifest Site = HealthNode.Two.Manifest with { Ports = ["tcp/7000", "udp/7000"] };

    [Theory]
    [InlineData(200, 200, 200, 0, GateOutcome.Passed)]
    [InlineData(404, 404, 404, 0, GateOutcome.Passed)]
    [InlineData(500, 500, 500, 0, GateOutcome.Skipped)]
    [InlineData(400, 400, 400, 0, GateOutcome.Skipped)]
    [InlineData(200, 200, 500, 1, GateOutcome.Inconclusive)]
    [InlineData(200, 200, 500, 3, GateOutcome.Failed)]
    [InlineData(404, 404, 500, 3, GateOutcome.Failed)]
    [InlineData(200, 200, 404, 3, GateOutcome.Failed)]
    [InlineData(200, 200, RouteCount.Broken, 3, GateOutcome.Failed)]
    [InlineData(200, 200, 503, 10, GateOutcome.Inconclusive)]
    [InlineData(200, 200, 503, 20, GateOutcome.Failed)]
    [InlineData(200, 200, 401, 60, GateOutcome.Inconclusive)]
    [InlineData(200, 500, 500, 0, GateOutcome.Inconclusive)]
    public void Evaluate_ComparesTheStatuses(int before, int old, int now, int seconds, GateOutcome expected) =>
        Assert.Equal(expected, Evaluate(new(), new("/", before, old, now, true) { Repeats = seconds, Seconds = seconds }));

    [Fact]
    public void Evaluate_AcceptedStatus_DoesNotFail() =>
        Assert.Equal(
            GateOutcome.Skipped,
            Evaluate(new() { Accepted = [new("GET", "/", "404")] }, new("/", 200, 200, 404, true) { Repeats = 9, Seconds = 9 })
        );

    [Fact]
    public void Ports_StoreOfAnUnknownProtocol_GetsNoRequest() =>
        Assert.Empty(new PageChoice(Site, Site with { State = ["/data"] }).Ports);

    [Fact]
    public void Ports_StoreWhoseHookSpeaksHttp_IsAsked()
    {
        var choice = new PageChoice(
            Site,
            Site with
            {
                State = ["/data"],
                Hooks = new() { Health = ["curl", "-H", "Host: a.test", "http://localhost:7000/up"] },
            }
        );

        Assert.False(Assert.Single(choice.Ports).IsGuess);
        Assert.Equal(["/up"], choice.HookPaths(7000));
        Assert.Equal(["a.test", "b.test", "localhost"], choice.Hosts([], [new("DJANGO_ALLOWED_HOSTS", ".b.test,c.test")]));
    }

    [Theory]
    [InlineData("/login?next=/", "/login?next=/")]
    [InlineData("https://localhost/", "/")]
    [InlineData("https://elsewhere.test/", null)]
    [InlineData("//elsewhere.test/", null)]
    public void Follow_StaysOnTheSite(string location, string? expected) =>
        Assert.Equal(expected, PageChoice.Follow(new(80, false), new(302, new(location, UriKind.RelativeOrAbsolute)))?.Target);

    [Theory]
    [InlineData(200, "GET / got 500")]
    [InlineData(302, "GET /login got 500")]
    [InlineData(500, "GET /robots.txt got 500")]
    public async Task Guard_NewVersionFailsWithoutClients_ReturnsToTheOldOne(int home, string reason)
    {
        await using NodeHarness node = await HealthNode.InRolloutAsync(new(), Respond);

        await node.AdvanceUntilAsync(() => node.Traffic().Active == HealthNode.One.Key.Version);

        Assert.StartsWith(reason, node.Traffic().Rollout!.Failure, StringComparison.Ordinal);

        PageResponse Respond(ReleaseKey key, PageRequest request) =>
            (key == HealthNode.Two.Key, request.Path, home) switch
            {
                (_, "/", 302) => new(302, new("/login", UriKind.Relative)),
                (true, _, _) => new(500),
                (false, "/", _) => new(home),
                _ => new(200),
            };
    }

    [Fact]
    public async Task Sample_NewVersionSpeaksNoHttp_SendsTheOldOneNothing()
    {
        List<ReleaseKey> asked = [];
        await using NodeHarness node = await HealthNode.InRolloutAsync(
            new(),
            (key, _) =>
            {
                asked.Add(key);
                return PageResponse.None;
            }
        );

        RolloutSample sample = await node.GetAsync("/v1/rollouts/shop/sample", ContractsJson.Default.RolloutSample);

        Assert.Empty(sample.Pages!);
        Assert.Equal([HealthNode.Two.Key], asked);
    }

    [Fact]
    public async Task Sample_HomePageIsIgnored_SendsNothing()
    {
        await using NodeHarness node = await HealthNode.InRolloutAsync(
            new() { Accepted = [new(null, "/", null)] },
            (_, _) => new(200)
        );

        RolloutSample sample = await node.GetAsync("/v1/rollouts/shop/sample", ContractsJson.Default.RolloutSample);

        Assert.Null(sample.Pages);
    }

    private static GateOutcome Evaluate(GatePolicy policy, PageSample page)
    {
        var none = new Observations(
            RequestStatistics.Empty,
            RequestStatistics.Empty,
            RequestStatistics.Empty,
            LatencyHistogram.Empty,
            0
        );
        var now = new VersionSample(new(2, 0), HealthState.Healthy, null, 0, 60, none, null);
        return GateRules
            .Evaluate(
                new("shop", "", 1, now.Version, 0, RolloutState.Running, [new("n1", "", MemberStage.Promoted)], policy),
                new Dictionary<string, RolloutSample>
                {
                    ["n1"] = new("", 0, MemberStage.Promoted, false, now, now) { Pages = [page] },
                }
            )
            .Single(result => result.Gate == GateRules.Pages)
            .Outcome;
    }
}
