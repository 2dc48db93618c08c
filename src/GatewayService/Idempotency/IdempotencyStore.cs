using System.Text.Json;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Idempotency;

/// <summary>
/// Remembers for every idempotency key which versions have its write, so that a retry goes to the others only. Bounded in keys,
/// bytes and time; outlasts the gateway.
/// </summary>
internal sealed partial class IdempotencyStore : IAsyncDisposable
{
    private const long CostLimit = 32 << 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<KeyRecord>> _records = new(StringComparer.Ordinal);

    // Apart, so that no number of finished writes displaces one that only some versions have.
    private readonly AgedKeys _open = new(),
        _finished = new();
    private readonly KeyedLock<string> _locks = new();
    private readonly KeyOptions _options;
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly Journal _journal;
    private TimeSpan _servedBefore;

    /// <summary>Reads the journal at <paramref name="path"/>, or begins one. Of a damaged one, the keys are known that can be
    /// read.</summary>
    public IdempotencyStore(string path, KeyOptions options, TimeProvider time, ILogger<IdempotencyStore> logger)
    {
        (_options, _time, _began) = (options, time, time.GetTimestamp());
        _journal = Journal.Open(
            path,
            Replay,
            CostLimit,
            Snapshot,
            e => NotWritten(logger, e),
            damage => Damaged(logger, damage.Lines, damage.Reason, damage.Aside ?? "keys.jsonl still"),
            time
        );
    }

    /// <summary>The number of remembered keys.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _records.Count;
        }
    }

    /// <summary>Waits until no other request with <paramref name="key"/> is under way.</summary>
    public Task<IDisposable> EnterAsync(string key, CancellationToken cancellationToken) =>
        _locks.EnterAsync(key, cancellationToken);

    /// <summary>The record of <paramref name="key"/>; null when there is none.</summary>
    public KeyRecord? Find(string key)
    {
        lock (_gate)
        {
            Trim();
            return _records.GetValueOrDefault(key)?.Value;
        }
    }

    /// <summary>Adds or replaces <paramref name="record"/>; completes when it is on disk, or in memory while the disk is
    /// full.</summary>
    public Task PutAsync(KeyRecord record)
    {
        record = record with { Served = record.Served ?? Served };
        lock (_gate)
        {
            Put(record);
            Trim();
        }
        return _journal.AppendAsync(JsonSerializer.SerializeToUtf8Bytes(record, KeyJson.Default.KeyRecord));
    }

    /// <summary>Returns when everything is on disk.</summary>
    public ValueTask DisposeAsync() => _journal.DisposeAsync();

    private TimeSpan Served => _servedBefore + _time.GetElapsedTime(_began);

    private void Replay(ReadOnlyMemory<byte> line)
    {
        if (line.IsEmpty)
            return;
        KeyRecord record = StoredJson.Read(line.Span, KeyJson.Default.KeyRecord);
        lock (_gate)
        {
            if (record.Served > _servedBefore)
                _servedBefore = record.Served.Value;
            Put(record);
            Trim();
        }
    }

    private void Put(KeyRecord record)
    {
        if (_records.Remove(record.Key, out LinkedListNode<KeyRecord>? node))
            Group(node.Value).Remove(node);
        _records.Add(record.Key, Group(record).Add(record));
    }

    private AgedKeys Group(KeyRecord record) => record.Answer is null ? _open : _finished;

    private void Trim()
    {
        TimeSpan oldest = Served - _options.Lifetime;
        foreach (AgedKeys group in new[] { _open, _finished })
        {
            while (
                group.Oldest is { } first
                && (group.Count > _options.Limit || group.Cost > CostLimit || (first.Served ?? TimeSpan.Zero) < oldest)
            )
            {
                _records.Remove(first.Key, out LinkedListNode<KeyRecord>? node);
                group.Remove(node!);
            }
        }
    }

    private byte[][] Snapshot()
    {
        lock (_gate)
            return
            [
                .. _open
                    .All.Concat(_finished.All)
                    .Select(record => JsonSerializer.SerializeToUtf8Bytes(record, KeyJson.Default.KeyRecord)),
            ];
    }

    [LoggerMessage(
        5022,
        LogLevel.Warning,
        "keys.jsonl cannot be written; until it can, further keys are known only while this gateway runs"
    )]
    private static partial void NotWritten(ILogger logger, Exception exception);

    [LoggerMessage(
        5023,
        LogLevel.Error,
        "keys.jsonl was damaged, and {Lines} of its lines are lost ({Reason}): a retry with one of their keys is a new write. The damaged file is {Aside}"
    )]
    private static partial void Damaged(ILogger logger, int lines, string reason, string aside);
}
