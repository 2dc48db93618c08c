using VersionManager.Contracts.Control;

namespace VersionManager.GatewayService.Voting;

/// <summary>Counts votes and dissents for the daemon, which turns them into metrics and events.</summary>
internal sealed class VoteTally(TimeProvider time)
{
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly List<Dissent> _dissents = [];
    private long _majorities;
    private long _splits;
    private long _skipped;

    public void CountMajority() => Interlocked.Increment(ref _majorities);

    public void CountSplit() => Interlocked.Increment(ref _splits);

    public void CountSkipped() => Interlocked.Increment(ref _skipped);

    /// <summary>Counts a confirmed disagreement; without a version if there was no majority.</summary>
    public void CountDissent(Version? version, string route, string field)
    {
        lock (_dissents)
        {
            long count = Find(version)?.Count ?? 0;
            _dissents.RemoveAll(dissent => dissent.Version == version);
            _dissents.Add(new Dissent(version, count + 1, route, field, time.GetUtcNow()));
        }
    }

    /// <summary>Whether a version's last dissent was recent and in the same place.</summary>
    public bool IsLatest(Version? version, string route, string field)
    {
        lock (_dissents)
            return Find(version) is { } last
                && (last.Route, last.Field) == (route, field)
                && time.GetUtcNow() - last.Time < Memory;
    }

    /// <summary>The counts; null if voting has never been on.</summary>
    public VotingUsage? Read()
    {
        lock (_dissents)
            return _majorities + _splits + _skipped == 0 ? null : new VotingUsage(_majorities, _splits, _skipped, [.. _dissents]);
    }

    private Dissent? Find(Version? version) => _dissents.Find(dissent => dissent.Version == version);
}
