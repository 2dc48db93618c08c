using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>The nodes that each upgrade may fetch its release from. They are saved with the upgrade's record.</summary>
internal sealed class UpgradeSources(
    UpgradeTable table,
    ReleaseSync sync,
    FetchTurns turns,
    SyncOptions options,
    TimeProvider clock,
    Random random
)
{
    private readonly ConcurrentDictionary<ReleaseKey, SourceCandidates> _all = new();

    public SourceCandidates Of(ReleaseKey key) => _all.GetOrAdd(key, Load);

    public void Forget(ReleaseKey key) => _all.TryRemove(key, out _);

    /// <inheritdoc cref="FetchTurns.TakeAsync"/>
    public Task<IDisposable> TakeTurnAsync(ReleaseKey key, SourceCandidates candidates, CancellationToken cancellation) =>
        turns.TakeAsync(key.Application, candidates, cancellation);

    /// <summary>How long a source may be silent in an attempt.</summary>
    public TimeSpan StallTimeout(int attempt) => options.StallTimeout(attempt);

    /// <summary>Deletes what was fetched so far.</summary>
    public void Abandon(ReleaseKey key) => sync.Abandon(key);

    private SourceCandidates Load(ReleaseKey key)
    {
        UpgradeRecord? record = table.Find(key);
        var candidates = new SourceCandidates(record?.Candidates ?? [], record?.Bad ?? [], clock, random);
        candidates.Changed += () => table.Update(key, present => present.With(candidates));
        return candidates;
    }
}
