using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>How much worse than the old version the new one may be.</summary>
/// <param name="MinimumSample">The requests that a comparison needs; 0 accepts a version that had none.</param>
/// <param name="MaxErrorIncrease">The permitted rise of the error rate, in percentage points.</param>
/// <param name="MaxLatencyRatio">The permitted latency, as a multiple of the old version's.</param>
/// <param name="MaxRestarts">The permitted crashes on one node.</param>
public sealed record GatePolicy(
    int MinimumSample = 50,
    double MaxErrorIncrease = 1,
    double MaxLatencyRatio = 3,
    int MaxRestarts = 0
)
{
    /// <summary>The permitted memory, as a multiple of the old version's; null for any.</summary>
    public double? MaxMemoryRatio { get; init; }

    /// <summary>The responses that do not count against the new version; null for none.</summary>
    public IReadOnlyList<StatusRule>? Accepted { get; init; }

    /// <summary>The number of responses that count towards <see cref="MinimumSample"/>.</summary>
    public long CountSample(IEnumerable<RouteCount> rows) =>
        rows.Where(row =>
                row.IsFromClients && Accepted?.Any(rule => (rule.Status is null || row.Class >= 4) && rule.Covers(row)) != true
            )
            .Sum(row => row.Count);

    /// <summary>The same policy, which accepts more.</summary>
    public GatePolicy Accepting(IReadOnlyCollection<StatusRule> rules) =>
        rules.Count == 0 ? this : this with { Accepted = [.. (Accepted ?? []).Union(rules)] };

    internal bool Accepts(RouteCount row) => Accepted?.Any(rule => rule.Covers(row)) == true;

    internal double LatencyLimit(double baseline, double slack) => Math.Max(baseline * MaxLatencyRatio, baseline + slack);
}
