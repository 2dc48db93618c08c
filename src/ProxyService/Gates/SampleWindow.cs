using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Health;

namespace VersionManager.ProxyService.Gates;

/// <summary>The readings of both versions at one time.</summary>
internal sealed record ReadingPair(Reading New, Reading Old);

/// <summary>Where the samples of a rollout begin on this node.</summary>
/// <param name="Id">The rollout.</param>
/// <param name="Step">Its current step.</param>
/// <param name="Start">Nothing earlier counts against the new version.</param>
/// <param name="StepStart">The start of the step.</param>
/// <param name="History">The old version's last requests before the step; null until the first reading.</param>
/// <param name="IsOldFailing">Whether one of the old version's recent probes failed.</param>
internal sealed record SampleWindow(
    string Id,
    int Step,
    ReadingPair Start,
    ReadingPair StepStart,
    RequestStatistics? History = null,
    bool IsOldFailing = false
)
{
    private const int HistoryRequests = 2000;

    private static readonly TimeSpan HistoryLength = TimeSpan.FromMinutes(1);

    /// <summary>The new version's counters at the last reading.</summary>
    private Reading Previous { get; init; } = Start.New;

    private bool HasServed { get; init; }

    /// <summary>The old version's counters by route, a minute or two before the rollout.</summary>
    public IReadOnlyList<RouteCount> EarlierRoutes { get; init; } = [];

    public MemoryWindow NewMemory { get; private init; } = MemoryWindow.Empty;

    public MemoryWindow OldMemory { get; private init; } = MemoryWindow.Empty;

    /// <summary>The window after a reading of both versions' memory.</summary>
    public SampleWindow WithMemory(TimeSpan now, long? candidate, long? old) =>
        this with
        {
            NewMemory = NewMemory.Add(now, candidate),
            OldMemory = OldMemory.Add(now, old),
        };

    /// <summary>See <see cref="RolloutRecord.Observation"/>.</summary>
    private int Observation { get; init; }

    /// <summary>The window of an observation. A new one keeps only what is known about the old version.</summary>
    public SampleWindow For(int observation, ReadingPair now) =>
        observation == Observation
            ? this
            : new(Id, Step, now, now)
            {
                Observation = observation,
                EarlierRoutes = EarlierRoutes,
                OldMemory = OldMemory,
            };

    /// <summary>The window after a new reading.</summary>
    public SampleWindow Advance(int step, ReadingPair now, HealthHistory? old, bool expectsRequests)
    {
        SampleWindow next = this with
        {
            Step = step,
            // The step began some time after the last reading, and its first requests must not be lost.
            StepStart = step == Step ? StepStart : now with { New = Previous },
            Previous = now.New,
            HasServed = HasServed || now.New.Requests.Count > Start.New.Requests.Count,
            IsOldFailing = old is not null && now.Old.Probes.Errors > old.BeforeProbes(GateRules.RecentProbes).Probes.Errors,
        };

        // What failed during an outage of both versions says nothing about the new one.
        if (IsOldFailing && !next.IsOldFailing)
            next = next with { Start = now, StepStart = now };

        // The old version's requests are concurrent only once the new one has some.
        if (!next.HasServed && expectsRequests)
            next = next with { Start = next.Start with { Old = now.Old }, StepStart = next.StepStart with { Old = now.Old } };
        return (HasServed && step == Step) || old is null ? next : next with { History = HistoryBefore(next.StepStart.Old, old) };
    }

    private static RequestStatistics HistoryBefore(Reading end, HealthHistory old)
    {
        long later = old.Latest.Requests.Count - end.Requests.Count;
        return end.Requests.Since(old.Before(end.At - HistoryLength, later + HistoryRequests).Requests);
    }
}
