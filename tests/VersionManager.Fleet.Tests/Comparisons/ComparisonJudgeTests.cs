using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Health;
using VersionManager.Fleet.Comparisons;

namespace VersionManager.Fleet.Tests.Comparisons;

public sealed class ComparisonJudgeTests
{
    [Theory]
    [InlineData(1000, 0, 0, ComparisonVerdict.Same)]
    [InlineData(999, 0, 0, ComparisonVerdict.Inconclusive)]
    [InlineData(0, 0, 100, ComparisonVerdict.Inconclusive)]
    [InlineData(5, 1, 0, ComparisonVerdict.Different)]
    [InlineData(1000, 10, 1, ComparisonVerdict.Same)]
    [InlineData(1000, 11, 1, ComparisonVerdict.Different)]
    [InlineData(20, 10, 1, ComparisonVerdict.Inconclusive)]
    [InlineData(20, 11, 1, ComparisonVerdict.Different)]
    public void Summarize_SampleAndTolerance_Decide(int compared, int differing, double tolerance, ComparisonVerdict expected) =>
        Assert.Equal(expected, Judge(new(Tolerance: tolerance), Node("n1", Counts(compared, differing))).Verdict);

    [Fact]
    public void Summarize_TwoNodes_MergesByRouteAndField()
    {
        ComparisonSummary summary = Judge(new(), Node("n1", Counts(600, 2)), Node("n2", Counts(600, 3)));

        Assert.Equal("5 of 1200 requests differed: $.tax in GET /orders/{id} (5).", summary.Reason);
        Assert.Equal(5, Assert.Single(summary.Differences).Count);
        Assert.Single(summary.Noise);
        Assert.InRange(summary.ShadowLatency!.P50, 16, 24);
    }

    [Fact]
    public void Summarize_OneShadowIsLost_IsNeverSame()
    {
        ComparisonSummary summary = Judge(
            new(),
            Node("n1", Counts(5000)),
            Node("n2", Counts(5000)) with
            {
                Failure = "n2: gone.",
            }
        );

        Assert.Equal((ComparisonVerdict.Inconclusive, false, "n2: gone."), (summary.Verdict, summary.InSync, summary.OutOfSync));
    }

    [Theory]
    [InlineData(0, 0, "$.tax", ComparisonVerdict.Inconclusive)]
    [InlineData(0, 9, "$.tax", ComparisonVerdict.Inconclusive)]
    [InlineData(1, 9, "$.tax", ComparisonVerdict.Different)]
    [InlineData(0, 9, "response", ComparisonVerdict.Different)]
    public void Summarize_DroppedWrite_CountsOnlyWhatItCannotExplain(
        int before,
        int after,
        string field,
        ComparisonVerdict expected
    )
    {
        NodeComparison node = Node("n1", Counts(100, before)).With(Counts(5000, after, field) with { DroppedWrites = 1 });

        ComparisonSummary summary = Judge(new(), node);

        Assert.Equal((expected, false), (summary.Verdict, summary.InSync));
        Assert.Contains("out of sync", summary.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Summarize_DifferenceTurnsOutToBeNoise_IsSame() =>
        Assert.Equal(ComparisonVerdict.Same, Judge(new(), Node("n1", Counts(10, 3)).With(Counts(1000))).Verdict);

    private static ComparisonSummary Judge(ComparisonOptions options, params NodeComparison[] nodes) =>
        new ComparisonJudge(nodes, options).Summarize(TimeSpan.Zero);

    private static NodeComparison Node(string name, ComparisonInfo counts) => new NodeComparison(name).With(counts);

    private static ComparisonInfo Counts(int compared, int differing = 0, string field = "$.tax") =>
        new(
            "id",
            new Version(2, 0),
            default,
            differing == 0 ? [] : [new("GET /orders/{id}", field, differing, [new("GET /orders/7", "19", "20")])],
            [new("GET /orders/{id}", "$.now", "changes")]
        )
        {
            Compared = compared,
            Differing = differing,
            ShadowLatency = LatencyHistogram.Of(20),
        };
}
