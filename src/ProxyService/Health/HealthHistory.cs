using System.Collections.Immutable;
using VersionManager.Contracts.Health;

namespace VersionManager.ProxyService.Health;

/// <summary>A version's cumulative counters at a time of <see cref="HealthTable.Now"/>.</summary>
internal sealed record Reading(TimeSpan At, RequestStatistics Requests, RequestStatistics Probes, int Restarts, bool InRollout)
{
    public static Reading Zero { get; } = new(TimeSpan.Zero, RequestStatistics.Empty, RequestStatistics.Empty, 0, false);

    /// <summary>Health checks and requests for bad URLs. They would distort the gates, so <c>Requests</c> omits them.</summary>
    public RequestStatistics Background { get; init; } = RequestStatistics.Empty;

    public RequestStatistics AllRequests => Requests.Plus(Background) with { PollTimes = null };

    /// <summary>The counters by route. Only the readings of a rollout's window have them.</summary>
    public IReadOnlyList<RouteCount> Routes { get; init; } = [];
}

/// <summary>A bounded series of readings. Any period is the difference of two, so dropping one loses only resolution.</summary>
internal sealed class HealthHistory
{
    public const int Capacity = 200;

    private const int AlwaysKept = 32;
    private const double RolloutWeight = 30;
    private const double AgeExponent = 0.75;

    private static readonly TimeSpan ShortestInterval = TimeSpan.FromSeconds(1);

    private readonly ImmutableArray<Reading> _readings;

    public HealthHistory(TimeSpan start) => _readings = [Reading.Zero with { At = start }];

    private HealthHistory(ImmutableArray<Reading> readings) => _readings = readings;

    public Reading Latest => _readings[^1];

    public HealthHistory Add(Reading reading) =>
        new((_readings.Length < Capacity ? _readings : _readings.RemoveAt(LeastUseful())).Add(reading));

    /// <summary>The last reading up to a time, or an earlier one if fewer requests than wanted have followed it.</summary>
    public Reading Before(TimeSpan time, long requests = 0)
    {
        long limit = Latest.Requests.Count - requests;
        return _readings.LastOrDefault(reading => reading.At <= time && reading.Requests.Count <= limit) ?? _readings[0];
    }

    /// <summary>The reading before the last probes.</summary>
    public Reading BeforeProbes(int probes)
    {
        long limit = Latest.Probes.Count - probes;
        return _readings.LastOrDefault(reading => reading.Probes.Count <= limit) ?? _readings[0];
    }

    /// <summary>When the number of requests first exceeded a count; null if it has not.</summary>
    public TimeSpan? TimeOfRequest(long count) => _readings.FirstOrDefault(reading => reading.Requests.Count > count)?.At;

    /// <summary>When the first request of any kind followed a reading; null if none has.</summary>
    public TimeSpan? TimeOfFirstAfter(Reading start) =>
        _readings
            .FirstOrDefault(reading =>
                reading.Requests.Count > start.Requests.Count || reading.Background.Count > start.Background.Count
            )
            ?.At;

    /// <summary>The history as intervals, given the date of time zero.</summary>
    public IEnumerable<HealthInterval> Intervals(DateTimeOffset origin)
    {
        Reading from = _readings[0];
        foreach (Reading to in _readings.Skip(1))
        {
            if (to.At - from.At < ShortestInterval && !ReferenceEquals(to, Latest))
                continue;
            yield return new(
                origin + from.At,
                (to.At - from.At).TotalSeconds,
                to.AllRequests.Since(from.AllRequests),
                to.Probes.Since(from.Probes),
                to.Restarts - from.Restarts
            );
            from = to;
        }
    }

    // Resolution falls with age. Rollouts keep more of it, for reports that are written hours later.
    private int LeastUseful() =>
        Enumerable
            .Range(1, _readings.Length - AlwaysKept)
            .MinBy(i =>
                (_readings[i + 1].At - _readings[i - 1].At).TotalSeconds
                * (_readings[i].InRollout ? RolloutWeight : 1)
                / Math.Pow((Latest.At - _readings[i].At).TotalSeconds + 1, AgeExponent)
            );
}
