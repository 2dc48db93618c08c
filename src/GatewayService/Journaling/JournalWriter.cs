using VersionManager.Contracts.Writes;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Stores records, and turns whatever it cannot store into gaps. One caller at a time.</summary>
/// <param name="file">The journal's files.</param>
/// <param name="earlier">The versions that earlier gateways knew.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class JournalWriter(
    JournalFile file,
    IReadOnlyList<Version> earlier,
    TimeProvider time,
    ILogger<JournalWriter> logger
) : IDisposable
{
    private static readonly TimeSpan SyncInterval = TimeSpan.FromSeconds(1);

    private readonly List<JournalRecord> _unwritten = [];
    private readonly Dictionary<Version, JournalGap> _lost = [];
    private IDisposable? _sessionLock;
    private bool _hasStarted;
    private bool _isFailing;
    private bool _needsSync;
    private long _synced;

    /// <summary>Identifies this process in the journal.</summary>
    public string Session { get; } = Guid.NewGuid().ToString("N");

    /// <summary>Whether <see cref="Write"/> should be called again soon, even without records.</summary>
    public bool HasWork => _isFailing || (_needsSync && file.IsDirty);

    /// <summary>Hands records to the kernel, and syncs them at most once a second.</summary>
    public void Write(IReadOnlyList<JournalRecord> records, long? limit)
    {
        _unwritten.AddRange(records.Where(record => record.Write is null));
        bool changesSession = _unwritten.Exists(record => record.Session is not null);
        _needsSync |= changesSession;
        try
        {
            if (changesSession)
                _sessionLock ??= StateLock.Take(SessionPath(Session), SyncInterval);
            if (records.Count + _unwritten.Count + _lost.Count > 0)
                Append(records, limit);
            records = [];
            if (_needsSync && (changesSession || time.GetElapsedTime(_synced) >= SyncInterval))
            {
                _synced = time.GetTimestamp();
                Sync();
            }
            if (_isFailing)
                File.Delete(FailurePath(Session));
            _isFailing = false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            foreach (JournalRecord record in records.Where(record => record.Write is not null))
                Lose(record.Versions, new JournalGap(GapKind.NotWritten, 1, record.Time, record.Time));
            Fail(e);
        }
    }

    /// <summary>Counts writes that are not recorded.</summary>
    public void Lose(IEnumerable<Version> versions, JournalGap gap)
    {
        foreach (Version version in versions)
            _lost[version] = _lost.GetValueOrDefault(version)?.Join(gap) ?? gap;
    }

    /// <summary>Removes the session's file, unless the journal lacks something. The next gateway then reports a gap.</summary>
    public void Close()
    {
        if (_sessionLock is not null && !_isFailing)
            Try(() => File.Delete(SessionPath(Session)));
        Dispose();
    }

    public void Dispose() => _sessionLock?.Dispose();

    private void Append(IReadOnlyList<JournalRecord> records, long? limit)
    {
        string[] dead = [];
        file.Append(
            summary =>
            {
                dead = _hasStarted ? [] : DeadSessions(summary);
                return
                [
                    .. _hasStarted ? [] : Recover(summary, dead),
                    .. _unwritten.Except(records),
                    .. _lost.Select(lost => new JournalRecord(time.GetUtcNow(), [lost.Key]) { Gap = lost.Value }),
                    .. records,
                ];
            },
            limit
        );
        _hasStarted = true;
        _unwritten.Clear();
        _lost.Clear();
        foreach (string id in dead)
        {
            Try(() =>
            {
                file.Sync();
                File.Delete(FailurePath(id));
                File.Delete(SessionPath(id));
            });
        }
    }

    private void Sync()
    {
        try
        {
            file.Sync();
        }
        catch (IOException)
        {
            // The kernel may have dropped the pages, and reports that only once.
            var gap = new JournalGap(GapKind.NotWritten, null, null, time.GetUtcNow());
            Lose(file.SessionVersions, gap);
            throw;
        }
    }

    private string[] DeadSessions(JournalSummary summary) =>
        [
            .. summary
                .Sessions.Select(session => session.Id)
                .Union(file.Files.Find(JournalRecord.SessionExtension))
                .Union(file.Files.Find(JournalRecord.FailureExtension))
                .Where(id => id != Session && !SegmentFiles.IsLocked(SessionPath(id))),
        ];

    private IEnumerable<JournalRecord> Recover(JournalSummary summary, string[] dead)
    {
        DateTimeOffset now = time.GetUtcNow();
        // The previous gateway had no journal, or its files were deleted.
        if (summary.Checkpoint().Versions.Count == 0 && earlier.Count > 0)
            yield return new JournalRecord(now, earlier) { Gap = new JournalGap(GapKind.Off, null, null, now) };
        foreach (string id in dead)
        {
            // Its last record about versions may be lost too, so the gap includes those that have clients now.
            IEnumerable<Version> versions = (
                summary.Sessions.FirstOrDefault(session => session.Id == id)?.Versions ?? earlier
            ).Union(_unwritten.SelectMany(record => record.Versions).Intersect(earlier));
            yield return new JournalRecord(now, [.. versions]) { Gap = new(GapKind.Interrupted, null, summary.LastTime, now) };
            yield return new JournalRecord(now, []) { Session = id };
        }
    }

    private void Fail(Exception cause)
    {
        if (!_isFailing && _sessionLock is not null)
            NotWritten(logger, cause);
        _isFailing = true;
        // A full disk usually has space for an empty file.
        if (_sessionLock is not null)
            Try(() => File.WriteAllBytes(FailurePath(Session), []));
    }

    private string SessionPath(string id) => file.Files.PathOf(id, JournalRecord.SessionExtension);

    private string FailurePath(string id) => file.Files.PathOf(id, JournalRecord.FailureExtension);

    private static void Try(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The session stays open or its file stays, which is reported as a gap.
        }
    }

    [LoggerMessage(5090, LogLevel.Error, "The write journal cannot be written; writes are served and reported as a gap")]
    private static partial void NotWritten(ILogger logger, Exception exception);
}
