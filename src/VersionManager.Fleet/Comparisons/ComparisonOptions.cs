namespace VersionManager.Fleet.Comparisons;

/// <summary>How long a comparison lasts, and what it accepts. Rollout plans store it.</summary>
/// <param name="MinimumSample">The requests to compare, over all nodes. The default misses a fault in 1 % of the requests with a
/// probability of 0.99^1000, or once in 23,000 comparisons.</param>
/// <param name="Seconds">The least duration.</param>
/// <param name="TimeoutSeconds">How much longer it waits for the sample.</param>
/// <param name="Tolerance">The percentage of the requests that may differ.</param>
/// <param name="Ignore">The ignore rules; null for none.</param>
internal sealed record ComparisonOptions(
    int MinimumSample = 1000,
    double Seconds = 10,
    int TimeoutSeconds = 300,
    double Tolerance = 0,
    IReadOnlyList<string>? Ignore = null
);
