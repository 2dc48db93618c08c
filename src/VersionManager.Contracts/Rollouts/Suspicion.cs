namespace VersionManager.Contracts.Rollouts;

/// <summary>Tells the inconclusive results that speak against a version from those that only lack data.</summary>
public static class Suspicion
{
    private const double ApprovedMemoryGrowth = 1.5;
    private const int HarmedRequests = 20;

    /// <summary>The results that speak against the version.</summary>
    public static GateResult[] Among(IEnumerable<GateResult> results) =>
        [
            .. results.Where(result =>
                result.Outcome == GateOutcome.Inconclusive
                && (
                    result.Value > (result.Limit ?? 0)
                    || result is { Route: not null } or { Gate: GateRules.Health, Node: not null }
                )
            ),
        ];

    /// <summary>Whether many clients get changed responses. A cold start or a shared outage may pass; that will not.</summary>
    public static bool IsUrgent(IEnumerable<GateResult> suspicions) =>
        suspicions.Where(result => result.Status < 500).Sum(result => result.Sample * (result.Value - result.Limit) / 100)
            >= HarmedRequests
        || suspicions.Any(result => result is { Gate: GateRules.Pages, Status: < 500 });

    /// <summary>The changes that an approval accepts. They would otherwise pause every later step again.</summary>
    public static GateResult[] Acceptable(IEnumerable<GateResult> results) =>
        [
            .. from result in results
            where result.Outcome == GateOutcome.Inconclusive
            where result is { Status: < 500 } or { Gate: GateRules.Memory, Baseline: > 0 }
            select result with
            {
                Outcome = GateOutcome.Passed,
                Message = result.Route is null
                    ? "The approval accepts this memory use for this rollout."
                    : $"The approval accepts {result.Route} {result.Status} for this rollout.",
            },
        ];

    /// <summary>The record whose gates accept those changes.</summary>
    public static RolloutRecord Accept(this RolloutRecord record, IReadOnlyList<GateResult> changes)
    {
        GatePolicy gates = changes.FirstOrDefault(change => change.Route is null) is { Value: { } used, Baseline: { } old }
            ? record.Gates with
            {
                MaxMemoryRatio = Math.Ceiling(ApprovedMemoryGrowth * used / old),
            }
            : record.Gates;
        return record with
        {
            Gates = gates.Accepting([
                .. changes.Select(change => StatusRule.Parse($"{change.Route} {change.Status}")).OfType<StatusRule>(),
            ]),
        };
    }
}
