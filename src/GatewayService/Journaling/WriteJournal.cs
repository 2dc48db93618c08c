using System.Threading.Channels;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Journaling;

/// <summary>
/// Records acknowledged writes in the background (docs/reference/repairing.md). No request waits for it or fails by it.
/// </summary>
internal sealed class WriteJournal : IHostedLifecycleService
{
    private const long MaxQueuedBytes = 16 << 20;
    private const long EmptyEntryBytes = 1 << 10;
    private const long MaxBatchBytes = 128 << 10;
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly Channel<object> _queue = Channel.CreateUnbounded<object>(new() { SingleReader = true });
    private readonly Lock _gate = new();
    private readonly HashSet<WriteCapture> _pending = [];
    private readonly Dictionary<Version, JournalGap> _dropped = [];
    private readonly JournalWriter _writer;
    private readonly TimeProvider _time;
    private Version[] _open = [];
    private HashSet<Version> _session = [];
    private long? _limit;
    private long _queuedBytes;
    private Task _writing = Task.CompletedTask;

    public WriteJournal(LiveRoutes routes, JournalWriter writer, TimeProvider time)
    {
        (_writer, _time) = (writer, time);
        routes.Applying += OnRoutes;
    }

    /// <summary>Whether writes are recorded.</summary>
    public bool IsOn { get; private set; }

    /// <summary>Starts to capture a write, which must be finished.</summary>
    /// <param name="context">The request.</param>
    /// <param name="sole">The only version that gets it; null if that depends on later routes.</param>
    public WriteCapture Begin(HttpContext context, Version? sole)
    {
        var capture = new WriteCapture(context, this, _time) { FollowsRoutes = sole is null };
        lock (_gate)
        {
            capture.Versions = sole is null ? _open : [sole];
            _pending.Add(capture);
        }
        return capture;
    }

    /// <summary>Gives a write its position in the journal, unless too many wait for the disk.</summary>
    public void Reserve(WriteCapture capture)
    {
        lock (_gate)
        {
            if (!capture.IsQueued && _queuedBytes < MaxQueuedBytes && _pending.Contains(capture))
                capture.IsQueued = _queue.Writer.TryWrite(capture);
        }
    }

    /// <summary>Takes a finished write.</summary>
    public void Finish(WriteCapture capture, CapturedWrite? write)
    {
        lock (_gate)
        {
            if (write is not null)
                Reserve(capture);
            _pending.Remove(capture);
            if (write is not null && (!capture.IsQueued || _queuedBytes >= MaxQueuedBytes))
            {
                var gap = new JournalGap(GapKind.NotWritten, 1, write.Time, write.Time);
                foreach (Version version in write.Versions)
                    _dropped[version] = _dropped.GetValueOrDefault(version)?.Join(gap) ?? gap;
                write = null;
            }
            // A rejected write keeps its position too, until the writer gets there.
            _queuedBytes += capture.IsQueued ? write?.Size ?? EmptyEntryBytes : 0;
            capture.Result.SetResult(write);
            if (!IsOn || _session.Count != _open.Length || !capture.Versions.All(_session.Contains))
                UpdateSession();
        }
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _writing = Task.Run(WriteAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>Closes the journal after the server has finished its requests.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            Change([], _limit);
            _queue.Writer.TryComplete();
        }
        await _writing;
        _writer.Close();
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void OnRoutes(RouteSnapshot next)
    {
        lock (_gate)
            Change([.. next.All.Select(route => route.Version).Where(next.IsOpen)], next.JournalBytes);
    }

    private void Change(Version[] open, long? limit)
    {
        if (open.SequenceEqual(_open) && limit == _limit)
            return;
        // Both ends of the time without a journal are recorded.
        Version[] unrecorded = [.. (IsOn ? [] : _open).Union(limit is null ? open : [])];
        DateTimeOffset now = _time.GetUtcNow();
        if (unrecorded.Length > 0)
            _queue.Writer.TryWrite(new JournalRecord(now, unrecorded) { Gap = new JournalGap(GapKind.Off, null, now, now) });
        foreach (WriteCapture capture in _pending.Where(capture => capture.FollowsRoutes))
            capture.Versions = [.. capture.Versions.Union(open)];
        (_open, _limit, IsOn) = (open, limit, limit is not null);
        UpdateSession();
    }

    // A version leaves the session after its last write is queued. From then on, a crash cannot lose any of its writes.
    private void UpdateSession()
    {
        HashSet<Version> versions = [.. IsOn ? _open : [], .. _pending.SelectMany(capture => capture.Versions)];
        if (versions.SetEquals(_session))
            return;
        _session = versions;
        _queue.Writer.TryWrite(new JournalRecord(_time.GetUtcNow(), [.. versions]) { Session = _writer.Session });
    }

    private async Task WriteAsync()
    {
        for (Task<bool> more = _queue.Reader.WaitToReadAsync().AsTask(); ; )
        {
            await ((Task)more)
                .WaitAsync(_writer.HasWork ? Tick : Timeout.InfiniteTimeSpan, _time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool isOver = more.IsCompleted && !await more;
            List<JournalRecord> batch = await TakeBatchAsync();
            long? limit;
            lock (_gate)
            {
                foreach ((Version version, JournalGap gap) in _dropped)
                    _writer.Lose([version], gap);
                _dropped.Clear();
                limit = _limit;
            }
            _writer.Write(batch, limit);
            if (isOver)
                return;
            if (more.IsCompleted)
                more = _queue.Reader.WaitToReadAsync().AsTask();
        }
    }

    private async Task<List<JournalRecord>> TakeBatchAsync()
    {
        List<JournalRecord> batch = [];
        for (long size = 0; size < MaxBatchBytes && _queue.Reader.TryPeek(out object? item); )
        {
            if (item is WriteCapture { Result.Task.IsCompleted: false } && batch.Count > 0)
                break;
            _queue.Reader.TryRead(out _);
            if (item is JournalRecord record)
            {
                batch.Add(record);
            }
            else if (await WaitForAsync((WriteCapture)item) is { } write)
            {
                size += write.Size;
                batch.Add(write.ToRecord());
            }
        }
        return batch;
    }

    /// <summary>Waits a moment for the rest of a response. A slower one gets a new position when it ends.</summary>
    private async Task<CapturedWrite?> WaitForAsync(WriteCapture capture)
    {
        TimeSpan left = Tick - _time.GetElapsedTime(capture.Acknowledged);
        if (left > TimeSpan.Zero)
            await ((Task)capture.Result.Task).WaitAsync(left, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            capture.IsQueued = capture.Result.Task.IsCompleted;
            CapturedWrite? write = capture.IsQueued ? capture.Result.Task.Result : null;
            _queuedBytes -= capture.IsQueued ? write?.Size ?? EmptyEntryBytes : 0;
            return write;
        }
    }
}
