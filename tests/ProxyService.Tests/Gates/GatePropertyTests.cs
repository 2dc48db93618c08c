using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Tests.Gates;

public sealed class GatePropertyTests
{
    private static readonly int Seeds = int.TryParse(Environment.GetEnvironmentVariable("GATE_SEEDS"), out int count) ? count : 8;

    [Theory]
    [InlineData(12, 0.2, 0, 0.4)]
    [InlineData(12, 20, 0, 1.5)]
    [InlineData(12, 1, 0.05, 0.4)]
    [InlineData(1, 1, 0.05, 0.4)]
    public void Evaluate_EqualReleaseWithColdStartsAndSpikes_PassesEveryStep(
        int nodes,
        double latency,
        double errors,
        double sigma
    )
    {
        var service = new Service(latency, errors, Sigma: sigma);
        ForEachSeed(
            seed => new(seed, nodes, service, service with { ColdSeconds = 2 }),
            fleet =>
                fleet.RunStep(1, MemberStage.Canary) == GateOutcome.Passed
                && fleet.RunStep(4, MemberStage.Promoted) == GateOutcome.Passed
                && fleet.RunStep(12, MemberStage.Promoted) == GateOutcome.Passed
        );
    }

    [Theory]
    [InlineData(1, 10, 0.4)]
    [InlineData(20, 200, 0.4)]
    [InlineData(20, 200, 1)]
    [InlineData(0.3, 3, 0.2)]
    public void Evaluate_TenTimesSlower_FailsOnTheCanary(double old, double slow, double sigma) =>
        AssertFails(new(old, Sigma: sigma), new(slow, Sigma: sigma), GateRules.Latency);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 0.1)]
    [InlineData(0.05, 0.25)]
    public void Evaluate_MoreErrors_FailsOnTheCanary(double old, double errors) =>
        AssertFails(new(1, old), new(1, errors), GateRules.Errors);

    [Theory]
    [InlineData(1)]
    [InlineData(0.1)]
    public void Evaluate_RequestsHang_FailsOnTheCanary(double share) =>
        AssertFails(new(1), new(1, Hangs: share), GateRules.Hangs);

    [Theory]
    [InlineData(0, GateOutcome.Passed)]
    [InlineData(0.2, GateOutcome.Failed)]
    public void Evaluate_FirstDeployment_UsesTheLimitAlone(double errors, GateOutcome expected) =>
        ForEachSeed(seed => new(seed, 1, null, new(500, errors)), fleet => fleet.RunStep(1, MemberStage.Promoted) == expected);

    [Theory]
    [InlineData(0, 50, GateOutcome.Inconclusive)]
    [InlineData(1, 100, GateOutcome.Inconclusive)]
    [InlineData(0, 0, GateOutcome.Passed)]
    public void Evaluate_LittleTraffic_NeedsTheMinimumSample(int rate, int minimum, GateOutcome expected)
    {
        var fleet = new ModelFleet(1, 2, new(1), new(1), rate) { Policy = new(minimum) };

        Assert.Equal(expected, fleet.RunStep(1, MemberStage.Promoted));
    }

    [Theory]
    [InlineData(5, GateOutcome.Passed)]
    [InlineData(50, GateOutcome.Failed)]
    public void Evaluate_CanaryGetsMostlyReplicatedWrites_AllowsForThem(double latency, GateOutcome expected) =>
        ForEachSeed(
            seed => new(seed, 1, new(5, Writes: 0.3), new(latency, Writes: 0.9)),
            fleet => fleet.RunStep(1, MemberStage.Canary) == expected
        );

    [Fact]
    public void Evaluate_LongColdStartOfSomeRequests_Passes() =>
        ForEachSeed(
            seed => new(seed, 2, new(50), new(50, ColdSeconds: 20, ColdShare: 0.5), requestsPerSecond: 10),
            fleet => fleet.RunStep(1, MemberStage.Promoted, tick: 1) == GateOutcome.Passed
        );

    [Fact]
    public void Evaluate_ReleaseFixesAVersionThatFailsFast_Passes() =>
        Assert.Equal(GateOutcome.Passed, new ModelFleet(1, 2, new(1, Errors: 1), new(50)).RunStep(1, MemberStage.Canary));

    [Theory]
    [InlineData(MemberStage.Canary)]
    [InlineData(MemberStage.Promoted)]
    public void Guard_ErrorsAfterAGoodHour_FailsAtOnce(MemberStage stage)
    {
        var fleet = new ModelFleet(1, 1, new(1, 0.05), new(1, 0.05), requestsPerSecond: 200) { CanaryShare = 0.5 };
        fleet.RunStep(1, stage);
        Assert.Null(fleet.Guard(3600, tick: 10));

        fleet.New = new(1, Errors: 1);

        Assert.InRange(fleet.Guard(10) ?? 10, 0, 0.5);
    }

    [Theory]
    [InlineData(MemberStage.Canary, 5, 15)]
    [InlineData(MemberStage.Promoted, 100, 100)]
    public void Guard_Slowdown_FailsOnlyIfItLastsBesideTheOldVersion(MemberStage stage, int earliest, int latest)
    {
        var fleet = new ModelFleet(1, 1, new(1), new(1));
        fleet.RunStep(1, stage);
        Assert.Null(fleet.Guard(60, tick: 1));

        fleet.New = new(10);

        Assert.InRange(fleet.Guard(100, tick: 1) ?? 100, earliest, latest);
    }

    [Fact]
    public void Guard_BothVersionsFailAndRecover_DoesNotBlameTheCanary() =>
        ForEachSeed(
            seed => new(seed, 1, new(1), new(1)) { CanaryShare = seed % 2 == 0 ? 0.25 : 0.75 },
            fleet =>
            {
                fleet.RunStep(1, MemberStage.Canary);
                fleet.Old = fleet.New = new(100, Errors: 1);
                double? during = fleet.Guard(4);
                fleet.Old = fleet.New = new(1);
                return (during ?? fleet.Guard(4)) is null;
            }
        );

    // The baseline is the same node, other nodes, or history. Latency against history only pauses.
    private static void AssertFails(Service old, Service candidate, string gate)
    {
        foreach (
            (int nodes, MemberStage stage) in new[]
            {
                (2, MemberStage.Canary),
                (3, MemberStage.Promoted),
                (1, MemberStage.Promoted),
            }
        )
            ForEachSeed(
                seed => new(seed, nodes, old, candidate),
                fleet =>
                    fleet.RunStep(1, stage) is var outcome
                    && outcome == (nodes == 1 && gate == GateRules.Latency ? GateOutcome.Inconclusive : GateOutcome.Failed)
                    && fleet.Results.Any(result => result.Gate == gate && result.Outcome == outcome)
            );
    }

    private static void ForEachSeed(Func<int, ModelFleet> create, Func<ModelFleet, bool> holds)
    {
        string[] violations =
        [
            .. from seed in Enumerable.Range(1, Seeds)
            let fleet = create(seed)
            where !holds(fleet)
            select $"seed {seed}, {fleet}",
        ];
        Assert.True(violations.Length == 0, $"{violations.Length} of {Seeds}:\n{string.Join('\n', violations.Take(3))}");
    }
}
