using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Tests.Gates;

/// <summary>Rolls out generated releases of generated sites. GATE_RELEASES and GATE_FIRST choose the seeds.</summary>
public sealed class GeneratedReleaseTests(ITestOutputHelper output)
{
    private static readonly IEnumerable<int> Seeds = Enumerable.Range(Setting("GATE_FIRST", 1), Setting("GATE_RELEASES", 40));

    internal static Lazy<Trial[]> Broken { get; } = new(() => [.. Seeds.Select(seed => Run(seed, isBroken: true))]);

    [Fact]
    public void RollOut_GoodReleases_NoneIsRolledBack()
    {
        Trial[] trials = [.. Seeds.Select(seed => Run(seed, isBroken: false))];
        Trial[] plain = [.. trials.Where(trial => trial.Site is { IdleNode: null, Slowdown: 1, BadUrlStatus: not 500 })];
        Report("good", trials, GateOutcome.Failed);
        Trial[] busy = [.. trials.Where(trial => trial.Site.Slowdown > 1)];
        Report("good, on a busy machine", busy, GateOutcome.Inconclusive);
        Report("good, without a reason to pause", plain, GateOutcome.Inconclusive);

        Assert.DoesNotContain(GateOutcome.Failed, trials.Select(trial => trial.Outcome));
        Assert.InRange(plain.Count(trial => trial.Outcome == GateOutcome.Passed), 0.9 * plain.Length, plain.Length);
        Assert.InRange(busy.Count(trial => trial.Outcome != GateOutcome.Passed), 0, 0.05 * busy.Length);
    }

    [Fact]
    public void RollOut_BrokenReleases_AtLeast95PercentAreStopped()
    {
        Trial[] trials = Broken.Value;
        Trial[] felt = [.. trials.Where(trial => trial.Affected >= 20)];
        Report("broken, 20 or more requests affected", felt, GateOutcome.Passed);
        Report("broken, fewer affected", [.. trials.Except(felt)], null);

        Assert.InRange(felt.Length, trials.Length / 4, trials.Length);
        Assert.InRange(felt.Count(trial => trial.Outcome == GateOutcome.Passed), 0, 0.05 * felt.Length);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, 0)]
    public void RollOut_GoodReleasesUnderOtherLoad_AtLeast95PercentComplete(bool queues, int? node)
    {
        Trial[] trials = Vary(site => site with { Fault = null, Slowdown = 10, Queues = queues, BusyNode = node });
        Report(queues ? "good, waiting for processors" : "good, on a busy canary", trials, GateOutcome.Inconclusive);

        Assert.DoesNotContain(GateOutcome.Failed, trials.Select(trial => trial.Outcome));
        Assert.InRange(trials.Count(trial => trial.Outcome != GateOutcome.Passed), 0, 0.05 * trials.Length);
    }

    [Theory]
    [InlineData(Fault.Empty, 1, false)]
    [InlineData(Fault.NearlyEmpty, 1, false)]
    [InlineData(Fault.Slow, 10, false)]
    [InlineData(Fault.Slow, 3, true)]
    public void RollOut_OneKindOfFault_AtLeast95PercentAreStopped(int kind, double slowdown, bool queues)
    {
        Trial[] trials = Vary(site =>
            site with
            {
                Fault = new(kind, kind == Fault.Slow ? null : site.Fault!.Route, site.Fault!.Node),
                Slowdown = slowdown,
                Queues = queues,
            }
        );
        Trial[] felt = [.. trials.Where(trial => trial.Affected >= 20)];
        Report($"with fault {kind} at load {slowdown}, 20 or more requests affected", felt, GateOutcome.Passed);

        Assert.NotEmpty(felt);
        Assert.InRange(felt.Count(trial => trial.Outcome == GateOutcome.Passed), 0, 0.05 * felt.Length);
    }

    // A fifth of the broken releases, whose sites have no other reason to pause.
    private static Trial[] Vary(Func<Site, Site> change) =>
        [.. Seeds.Where(seed => seed % 5 == 0).Select(seed => Run(seed, isBroken: true, change))];

    private static int Setting(string name, int usual) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out int value) ? value : usual;

    private static Trial Run(int seed, bool isBroken, Func<Site, Site>? change = null)
    {
        var random = new Random(seed * 7919);
        int nodes = Pick(1, 2, 3, 3);
        Page[] pages =
        [
            .. from rank in Enumerable.Range(1, Pick(2, 5, 12))
            let page = new Page("GET", $"/{(char)('a' + rank)}", Math.Pow(rank, -1.5), Milliseconds: Pick(2, 5, 20))
            select Pick(
                page,
                page,
                page with
                {
                    Urls = 10,
                },
                page with
                {
                    Urls = 1_000_000,
                    Body = new([0, 2, 90, 700, 5000, 5000, 80_000, 80_000]),
                },
                page with
                {
                    Method = "POST",
                    Status = 302,
                    Denied = Pick(0, 0.2),
                }
            ),
        ];
        var site = new Site(pages)
        {
            Errors = Pick(0, 0, 0.002, 0.01),
            ChecksPerSecond = Pick(0, 1, 10),
            BadUrlStatus = Pick<int?>(null, null, 404, 400),
        };

        // These pause a rollout whatever its release, so they would make broken ones look caught.
        if (!isBroken)
            site = Pick(
                site,
                site,
                site,
                site with
                {
                    Slowdown = Pick(3, 10, 30),
                },
                site with
                {
                    Slowdown = 10,
                },
                Pick(site with { IdleNode = random.Next(nodes) }, site with { BadUrlStatus = 500 })
            );
        else
        {
            var fault = new Fault(
                Pick(500, 503, 404, 403, 400, 302, Fault.Reset, Fault.Slow, Fault.Leak),
                Node: Pick<int?>(null, random.Next(nodes))
            );
            if (fault.Status is not (Fault.Slow or Fault.Leak))
                fault = fault with
                {
                    Route = Pick<int?>(null, random.Next(pages.Length), random.Next(pages.Length)),
                    Share = Pick(1, 1, 0.5, 0.2),
                };
            site = site with { Fault = fault };
        }
        site = change?.Invoke(site) ?? site;
        var fleet = new ModelFleet(site, seed, nodes, Pick(10, 30, 80));
        GateOutcome outcome = fleet.RollOut(splitsClients: Pick(false, true));
        return new(seed, site, outcome, fleet.Affected, $"{nodes} nodes, {fleet}", fleet.Results);

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    private void Report(string what, Trial[] trials, GateOutcome? wrong)
    {
        output.WriteLine(
            $"{trials.Length} {what}: {Count(GateOutcome.Passed)} completed, "
                + $"{Count(GateOutcome.Inconclusive)} paused, {Count(GateOutcome.Failed)} rolled back"
        );
        foreach (Trial trial in trials.Where(trial => trial.Outcome == wrong))
            output.WriteLine($"  {trial}");

        int Count(GateOutcome outcome) => trials.Count(trial => trial.Outcome == outcome);
    }

    internal sealed record Trial(
        int Seed,
        Site Site,
        GateOutcome Outcome,
        int Affected,
        string Verdict,
        IReadOnlyList<GateResult> Results
    );
}
