using VersionManager.Contracts.Control;

namespace VersionManager.Contracts.Writes;

/// <summary>Derives each version's gaps from the lines of a journal.</summary>
public sealed class JournalSummary
{
    private readonly Dictionary<Version, VersionHistory> _versions = [];
    private readonly Dictionary<string, JournalSession> _sessions = [];
    private readonly Dictionary<Version, JournalGap> _evicted = [];
    private bool _isAfterDamage;

    /// <summary>The number of the last line; 0 before the first.</summary>
    public long Last { get; private set; }

    /// <summary>The time of the last line.</summary>
    public DateTimeOffset? LastTime { get; private set; }

    /// <summary>The gateway processes that have not closed the journal.</summary>
    public IReadOnlyCollection<JournalSession> Sessions => _sessions.Values;

    /// <summary>The state to store at the start of a file.</summary>
    public JournalCheckpoint Checkpoint() => new([.. _versions.Values], [.. _sessions.Values]);

    /// <summary>The gaps of a version so far. One that the journal has never seen is a gap as a whole.</summary>
    public IEnumerable<JournalGap> GapsOf(Version version) =>
        !_versions.TryGetValue(version, out VersionHistory? history) ? [new JournalGap(GapKind.Off)]
        : _evicted.TryGetValue(version, out JournalGap? evicted) ? [evicted, .. history.Gaps]
        : history.Gaps;

    /// <summary>Adds the next line; null for one that cannot be read.</summary>
    public void Apply(JournalRecord? record)
    {
        if (record is null)
        {
            AddDamage(_versions.Keys, null);
            _isAfterDamage = true;
            return;
        }
        if (record.Checkpoint is { } first && Last == 0 && !_isAfterDamage)
        {
            Restore(first);
        }
        else
        {
            if (_isAfterDamage || record.Number != Last + 1)
                AddDamage(_versions.Keys.Union(record.Versions), record.Time);
            ApplyContent(record);
        }
        (Last, LastTime, _isAfterDamage) = (record.Number, record.Time, false);
    }

    private void Restore(JournalCheckpoint checkpoint)
    {
        foreach (JournalSession session in checkpoint.Sessions)
            _sessions[session.Id] = session;
        foreach (VersionHistory history in checkpoint.Versions)
        {
            _versions[history.Version] = history;
            if (history.Writes is { } writes)
                _evicted[history.Version] = writes;
        }
    }

    private void ApplyContent(JournalRecord record)
    {
        // A session names a version before its first write, so lines about an unknown one were lost.
        if (record.Write is not null && !record.Versions.All(_versions.ContainsKey))
            AddDamage(record.Versions.Except(_versions.Keys), record.Time);
        foreach (Version version in record.Versions)
            Add(version, record.Gap);
        if (record is { Session: { } ended, Versions.Count: 0 })
            _sessions.Remove(ended);
        else if (record.Session is { } id)
            _sessions[id] = new JournalSession(id, record.Versions);
        if (record.Write is { } write)
            AddWrite(write, record.Time);
        foreach (VersionHistory stored in record.Checkpoint?.Versions ?? [])
        {
            if (!_versions.TryGetValue(stored.Version, out VersionHistory? seen) || stored.Writes?.Count != seen.Writes?.Count)
                AddDamage([stored.Version], record.Time);
        }
    }

    private void AddWrite(JournalWrite write, DateTimeOffset time)
    {
        var one = new JournalGap(GapKind.Evicted, 1, time, time);
        foreach (VersionWrite outcome in write.Outcomes)
        {
            VersionHistory history = Add(
                outcome.Version,
                outcome.Outcome != WriteOutcome.Committed ? one with { Kind = GapKind.UnknownOutcome }
                    : write is { Request.BodyState: BodyState.Complete, Response.BodyState: BodyState.Complete } ? null
                    : one with { Kind = GapKind.IncompleteBody }
            );
            _versions[outcome.Version] = history with { Writes = history.Writes?.Join(one) ?? one };
        }
    }

    private void AddDamage(IEnumerable<Version> versions, DateTimeOffset? until)
    {
        foreach (Version version in versions.ToArray())
            Add(version, new JournalGap(GapKind.Damaged, null, LastTime, until));
    }

    private VersionHistory Add(Version version, JournalGap? gap)
    {
        VersionHistory history = _versions.GetValueOrDefault(version) ?? new VersionHistory(version, null, []);
        if (gap is not null)
        {
            JournalGap joined = history.Gaps.FirstOrDefault(old => old.Kind == gap.Kind)?.Join(gap) ?? gap;
            history = history with { Gaps = [.. history.Gaps.Where(old => old.Kind != gap.Kind), joined] };
        }
        return _versions[version] = history;
    }
}
