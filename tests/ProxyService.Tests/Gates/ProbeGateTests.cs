using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Tests.Gates;

public sealed class ProbeGateTests
{
    [Theory]
    [InlineData(4, 0, 20, true, GateOutcome.Inconclusive)]
    [InlineData(5, 0, 20, true, GateOutcome.Passed)]
    [InlineData(10, 1, 20, true, GateOutcome.Inconclusive)]
    [InlineData(12, 6, 20, true, GateOutcome.Failed)]
    [InlineData(5, 0, 200, true, GateOutcome.Inconclusive)]
    [InlineData(10, 0, 200, true, GateOutcome.Failed)]
    [InlineData(10, 0, 200, false, GateOutcome.Passed)]
    public void Evaluate_NoGateway_JudgesTheHook(int runs, int failures, double duration, bool isSame, GateOutcome expected)
    {
        GateResult result = Evaluate(Sample(Runs(runs, failures, duration), uptime: runs), isSame);

        Assert.Equal(expected, result.Outcome);
        Assert.Contains("only the health hook was checked", result.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, GateOutcome.Inconclusive)]
    [InlineData(2, GateOutcome.Skipped)]
    public void Evaluate_NoHookEither_SaysWhatWasChecked(double uptime, GateOutcome expected)
    {
        GateResult result = Evaluate(Sample(null, uptime), isSame: false);

        Assert.Equal(expected, result.Outcome);
        Assert.StartsWith("Only crashes were checked", result.Message, StringComparison.Ordinal);
    }

    private static GateResult Evaluate(VersionSample now, bool isSame) =>
        GateRules.Evaluate(
            new("shop", "", 1, now.Version, 0, RolloutState.Running, [new("n1", "", MemberStage.Promoted)], new()),
            new Dictionary<string, RolloutSample>
            {
                ["n1"] = new("", 0, MemberStage.Promoted, false, now, Sample(Runs(20, 0, 20), 600), null, isSame),
            }
        )[^1];

    private static VersionSample Sample(Observations? probes, double uptime) =>
        new(new(2, 0), HealthState.Healthy, null, 0, uptime, Runs(0, 0, 0), probes);

    private static Observations Runs(int count, int failures, double milliseconds)
    {
        var all = new RequestStatistics(failures, LatencyHistogram.Of(Enumerable.Repeat(milliseconds, count)));
        return new(all, all, RequestStatistics.Empty, LatencyHistogram.Empty, count);
    }
}
