using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Health;

/// <summary>The outcomes of requests to a version, or of runs of its health hook.</summary>
/// <param name="Errors">How many failed.</param>
/// <param name="Latency">The time until each had its response headers, failed, or was abandoned by its client.</param>
public sealed record RequestStatistics(long Errors, LatencyHistogram Latency)
{
    /// <summary>No requests.</summary>
    public static RequestStatistics Empty { get; } = new(0, LatencyHistogram.Empty);

    /// <summary>For each request, how long the gateway then took to respond to the daemon's poll. No release has a part in
    /// that work, so it shows how busy the host was. Null outside the samples of rollouts.</summary>
    public LatencyHistogram? PollTimes { get; init; }

    /// <summary>The number of requests, including the failed ones.</summary>
    [JsonIgnore]
    public long Count => Latency.Count;

    /// <summary>The share of failed requests, 0 to 100; null without requests.</summary>
    [JsonIgnore]
    public double? ErrorPercent => Count > 0 ? Math.Min(100, 100.0 * Errors / Count) : null;

    /// <summary>Merges intervals or nodes.</summary>
    public static RequestStatistics Sum(IEnumerable<RequestStatistics> parts) =>
        parts.Aggregate(Empty, (sum, part) => sum.Plus(part));

    /// <summary>The requests of both.</summary>
    public RequestStatistics Plus(RequestStatistics other) =>
        other == Empty
            ? this
            : new(Errors + other.Errors, Latency.Plus(other.Latency))
            {
                PollTimes = PollTimes?.Plus(other.PollTimes ?? LatencyHistogram.Empty) ?? other.PollTimes,
            };

    /// <summary>What cumulative counters have gained since an earlier reading; everything if they were reset meanwhile.</summary>
    public RequestStatistics Since(RequestStatistics earlier)
    {
        LatencyHistogram added = Latency.Minus(earlier.Latency);
        return Errors < earlier.Errors || added.Counts.Any(count => count < 0)
            ? this
            : new(Errors - earlier.Errors, added) { PollTimes = PollTimes?.Minus(earlier.PollTimes ?? LatencyHistogram.Empty) };
    }
}
