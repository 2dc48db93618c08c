using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.ProxyService.Gateways;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Repairs;

/// <summary>Reads the write journals from the gateways' folders, so that it needs no running gateway.</summary>
internal sealed class JournalReader(GatewayFolders folders, PublishedRoutes routes, TimeProvider clock)
{
    private const int SettleAttempts = 20;
    private static readonly TimeSpan SettleInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the gateway sends new writes to a version.</summary>
    public bool GetsWrites(ReleaseKey key) =>
        routes.Of(key.Application) is var current
        && (
            current.Canary?.Version == key.Version
            || current.Versions.Any(route => route.Version == key.Version && !route.Draining)
        );

    /// <summary>The number of the oldest record that an application's journal still has.</summary>
    public long Oldest(string application) => FilesOf(application).List() is [long first, ..] ? first : 0;

    /// <summary>A version's writes after a sequence number, oldest first.</summary>
    public IEnumerable<WriteInfo> Read(ReleaseKey key, long after) =>
        Records(FilesOf(key.Application), after)
            .Select(record => WriteOf(record, key.Version))
            .OfType<WriteInfo>()
            .Where(write => write.Sequence > after);

    /// <summary>Gives the gateway a moment to record the last writes of a version that has just lost its clients.</summary>
    public async Task SettleAsync(ReleaseKey key, CancellationToken cancellation)
    {
        SegmentFiles files = FilesOf(key.Application);
        for (int i = 0; i < SettleAttempts && !GetsWrites(key) && IsBeingWritten(); i++)
            await Task.Delay(SettleInterval, clock, cancellation);

        bool IsBeingWritten()
        {
            var summary = new JournalSummary();
            foreach (JournalRecord? record in Records(files, long.MaxValue))
                summary.Apply(record);
            return summary
                .Sessions.Where(session => session.Versions.Contains(key.Version))
                .Select(session => session.Id)
                .Intersect(LiveSessions(files))
                .Any();
        }
    }

    /// <summary>Reads the whole journal, and returns a version's gaps.</summary>
    /// <param name="key">The version.</param>
    /// <param name="found">Gets each of its writes, oldest first.</param>
    public IReadOnlyList<JournalGap> Scan(ReleaseKey key, Action<WriteInfo>? found = null)
    {
        SegmentFiles files = FilesOf(key.Application);
        // Checked before and after, because a gateway may start or exit meanwhile.
        HashSet<string> live = [.. LiveSessions(files)];
        var summary = new JournalSummary();
        foreach (JournalRecord? record in Records(files, 0))
        {
            summary.Apply(record);
            if (WriteOf(record, key.Version) is { } write)
                found?.Invoke(write);
        }
        live.UnionWith(LiveSessions(files));
        List<JournalGap> gaps = [.. summary.GapsOf(key.Version)];
        foreach (JournalSession session in summary.Sessions.Where(session => session.Versions.Contains(key.Version)))
            gaps.Add(new JournalGap(live.Contains(session.Id) ? GapKind.Unfinished : GapKind.Interrupted));
        if (files.Find(JournalRecord.FailureExtension).Count > 0)
            gaps.Add(new JournalGap(GapKind.NotWritten));
        if (GetsWrites(key))
        {
            DateTimeOffset now = clock.GetUtcNow();
            gaps.Add(
                routes.Of(key.Application).JournalBytes is null ? new(GapKind.Off, null, now, now) : new(GapKind.Unfinished)
            );
        }
        return [.. gaps.GroupBy(gap => gap.Kind).OrderBy(kind => kind.Key).Select(kind => kind.Aggregate((a, b) => a.Join(b)))];
    }

    private SegmentFiles FilesOf(string application) => new(folders.StateOf(application), JournalRecord.FileName);

    private static IEnumerable<string> LiveSessions(SegmentFiles files) =>
        files
            .Find(JournalRecord.SessionExtension)
            .Where(id => SegmentFiles.IsLocked(files.PathOf(id, JournalRecord.SessionExtension)));

    /// <summary>The records from the segment that has <paramref name="from"/> on; null for what is unreadable.</summary>
    private static IEnumerable<JournalRecord?> Records(SegmentFiles files, long from)
    {
        IReadOnlyList<long> segments = files.List();
        foreach (long first in segments.Skip(segments.Count(first => first <= from) - 1))
        {
            byte[] content = files.Read(first);
            // A segment is created with its first line. One that is gone has just been evicted.
            if (!content.Contains((byte)'\n') && File.Exists(files.PathOf(first)))
                yield return null;
            foreach (ReadOnlyMemory<byte> line in SegmentFiles.Lines(content))
                yield return Decode(line.Span);
        }
    }

    private static JournalRecord? Decode(ReadOnlySpan<byte> line)
    {
        try
        {
            return StoredJson.Read(line, JournalJson.Default.JournalRecord);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static WriteInfo? WriteOf(JournalRecord? record, Version version) =>
        record?.Write is { } write && write.Outcomes.FirstOrDefault(outcome => outcome.Version == version) is VersionWrite own
            ? new WriteInfo(
                write.Id,
                record.Number,
                record.Time,
                version,
                own.Outcome,
                own.Status,
                record.Versions,
                write.RespondedBy,
                write.Method,
                write.Target,
                write.Request,
                write.Response,
                Repaired: false
            )
            : null;
}
