namespace VersionManager.Contracts.Rollouts;

/// <summary>The result of one gate.</summary>
/// <param name="Gate">Its name, such as <c>Errors</c>.</param>
/// <param name="Outcome">Whether the rollout may continue.</param>
/// <param name="Message">What was measured, in a sentence. It may quote the application.</param>
/// <param name="Value">The new version's percentage of requests, milliseconds, megabytes, crashes or hanging requests.</param>
/// <param name="Baseline">The same for the old version.</param>
/// <param name="Limit">The highest acceptable value.</param>
/// <param name="Sample">The number of the new version's requests or probes.</param>
/// <param name="Node">The node that the result is about; null for all.</param>
public sealed record GateResult(
    string Gate,
    GateOutcome Outcome,
    string Message,
    double? Value = null,
    double? Baseline = null,
    double? Limit = null,
    long Sample = 0,
    string? Node = null
)
{
    /// <summary>The route that the result is about, such as <c>GET /orders/{id}</c>; null for all.</summary>
    public string? Route { get; init; }

    /// <summary>The status that has become more frequent on that route.</summary>
    public int? Status { get; init; }
}

/// <summary>The outcomes of a gate, from best to worst.</summary>
public enum GateOutcome
{
    /// <summary>The gate had nothing to examine. It does not hold the rollout.</summary>
    Skipped = -1,

    /// <summary>The new version is within the limit.</summary>
    Passed,

    /// <summary>More data is needed.</summary>
    Inconclusive,

    /// <summary>The new version exceeds the limit.</summary>
    Failed,
}
