using System.Collections.Concurrent;

namespace VersionManager.DataPath.Usage;

/// <summary>The counters of the versions that run here or ran lately, and of what was dropped.</summary>
internal sealed class UsageTable(int threads, TimeProvider time)
{
    private const int KeptStopped = 64;

    private readonly List<(string, Version)> _stopped = [];
    private readonly ConcurrentDictionary<(string, Version), VersionCounters> _versions = new();
    private readonly long[] _dropped = new long[Enum.GetValues<DropReason>().Length];

    /// <summary>The counters of a version.</summary>
    public VersionCounters Of(string application, Version version) =>
        _versions.GetOrAdd(
            (application, version),
            static (key, threads) => new VersionCounters(key.Item1, key.Item2, threads),
            threads
        );

    /// <summary>Forgets all but the most recently stopped versions. One caller at a time.</summary>
    public void Keep(IReadOnlySet<(string, Version)> running)
    {
        _stopped.RemoveAll(running.Contains);
        _stopped.AddRange([.. _versions.Keys.Except(running).Except(_stopped)]);
        for (; _stopped.Count > KeptStopped; _stopped.RemoveAt(0))
            _versions.TryRemove(_stopped[0], out _);
    }

    /// <summary>Counts a dropped packet or a refused flow.</summary>
    public void Dropped(DropReason reason, long count = 1) => Interlocked.Add(ref _dropped[(int)reason], count);

    /// <summary>The usage of every version, summed over threads.</summary>
    public IReadOnlyList<VersionUsage> Read() => [.. _versions.OrderBy(v => v.Key).Select(v => v.Value.Read(time))];

    /// <summary>The counts of dropped packets and refused flows, by reason.</summary>
    public IReadOnlyDictionary<DropReason, long> ReadDropped() =>
        Enum.GetValues<DropReason>().ToDictionary(r => r, r => Volatile.Read(ref _dropped[(int)r]));
}
