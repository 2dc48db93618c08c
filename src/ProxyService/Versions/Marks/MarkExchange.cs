using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;

namespace VersionManager.ProxyService.Versions.Marks;

/// <summary>Exchanges marks with peers (paper, section 4.5): one exchange with a peer about an application at a time, and not too
/// often.</summary>
/// <param name="table">This node's marks.</param>
/// <param name="connect">Connects to peers.</param>
/// <param name="clock">The clock of time-outs.</param>
/// <param name="log">The log.</param>
internal sealed class MarkExchange(MarkTable table, MarkConnect connect, TimeProvider clock, ILogger<MarkExchange> log)
    : IAsyncDisposable
{
    private const int MaximalTurns = 4096,
        AtOnce = 16;
    private static readonly TimeSpan ExchangeTimeout = TimeSpan.FromSeconds(5);
    private static readonly Backoff Backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly Dictionary<(IPAddress Peer, string Application), Turn> _turns = [];
    private readonly Dictionary<string, (ulong Digest, long Began)> _latest = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();

    /// <summary>Begins an exchange with a peer whose header showed other marks, unless one was tried a moment ago. Returns at
    /// once.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="application">The application.</param>
    /// <param name="digest">The digest of the peer's marks.</param>
    public void Differ(IPAddress peer, string application, ulong digest)
    {
        // An exchange with another peer may have ended the difference since the header came.
        if (!table.IsKnown(application) || table.DigestOf(application) == digest)
            return;
        lock (_lock)
        {
            Turn turn = TurnOf(peer, application);
            // An exchange that changed nothing is not soon repeated, unless the peer has other marks by now.
            TimeSpan wait = turn.Digest == digest ? turn.Wait : Backoff.First;
            if (!turn.Task.IsCompleted || (turn.Ended is { } ended && clock.GetElapsedTime(ended) < wait))
                return;
            // When a tombstone spreads, most peers show the same digest. One of them is enough to learn from, and those that
            // lack something ask by themselves.
            if (
                _latest.TryGetValue(application, out var latest)
                && latest.Digest == digest
                && clock.GetElapsedTime(latest.Began) < Backoff.First
            )
                return;
            _latest[application] = (digest, clock.GetTimestamp());
            turn.Digest = digest;
            Begin(turn, peer, application);
        }
    }

    /// <summary>Exchanges marks with a peer, or waits for an exchange with it that is under way. Never throws, but takes a few
    /// seconds if the peer does not answer.</summary>
    /// <returns>Whether the peer answered, which includes the answer that it does not know the application.</returns>
    public Task<bool> ExchangeAsync(IPAddress peer, string application)
    {
        lock (_lock)
        {
            Turn turn = TurnOf(peer, application);
            return turn.Task.IsCompleted ? Begin(turn, peer, application) : turn.Task;
        }
    }

    /// <summary>Exchanges marks with a peer to learn the highest version that it runs.</summary>
    /// <returns>The version; null if the peer runs none or does not respond.</returns>
    public async Task<Version?> AskMaximalAsync(IPAddress peer, string application)
    {
        if (!await ExchangeAsync(peer, application))
            return null;
        lock (_lock)
            return TurnOf(peer, application).Maximal;
    }

    /// <summary>Exchanges marks with several peers, a few at a time.</summary>
    public Task ExchangeAsync(IEnumerable<IPAddress> peers, string application, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            peers,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellation },
            async (peer, _) => await ExchangeAsync(peer, application)
        );

    /// <summary>Completes when every exchange now under way has ended.</summary>
    public Task Idle
    {
        get
        {
            lock (_lock)
                return Task.WhenAll(_turns.Values.Select(turn => turn.Task));
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Idle;
    }

    private Turn TurnOf(IPAddress peer, string application)
    {
        if (_turns.TryGetValue((peer, application), out Turn? turn))
            return turn;
        if (_turns.Count >= MaximalTurns)
        {
            foreach (
                KeyValuePair<(IPAddress, string), Turn> idle in _turns.Where(entry => entry.Value.Task.IsCompleted).ToArray()
            )
                _turns.Remove(idle.Key);
        }
        return _turns[(peer, application)] = new Turn();
    }

    private Task<bool> Begin(Turn turn, IPAddress peer, string application)
    {
        if (_stopping.IsCancellationRequested)
            return Task.FromResult(false);
        using (ExecutionContext.SuppressFlow())
            return turn.Task = Task.Run(() => RunAsync(turn, peer, application));
    }

    private async Task<bool> RunAsync(Turn turn, IPAddress peer, string application)
    {
        bool answered = false,
            learned = false;
        try
        {
            using var deadline = new Deadline(ExchangeTimeout, clock, _stopping.Token);
            learned = await TalkAsync(turn, peer, application, deadline.Token);
            answered = true;
        }
        catch (PeerConnectException e) when (e.Status == StreamStatus.NoSuchVersion)
        {
            table.Unknown(peer, application);
            turn.Maximal = null;
            answered = true;
        }
        catch (OperationCanceledException)
        {
            if (!_stopping.IsCancellationRequested)
                MarkLog.NotExchanged(log, peer.ToString(), application, "it did not respond in time.");
        }
        catch (Exception e)
        {
            // The next header that shows the difference starts another exchange.
            MarkLog.NotExchanged(log, peer.ToString(), application, e.Message);
        }
        lock (_lock)
        {
            turn.Ended = clock.GetTimestamp();
            turn.Wait = learned ? Backoff.First : Backoff.Next(turn.Wait);
        }
        return answered;
    }

    private async Task<bool> TalkAsync(Turn turn, IPAddress peer, string application, CancellationToken cancellation)
    {
        await using PeerStream stream = await connect(peer, application, cancellation);
        await MarkStream.SendAsync(stream, table.Of(application), cancellation);
        if (await MarkStream.ReadAsync(stream, cancellation) is { } told)
        {
            turn.Maximal = VersionCode.Decode(told.Maximal);
            return await table.ReceiveAsync(peer, application, told, cancellation);
        }
        MarkLog.Malformed(log, peer.ToString(), application);
        return false;
    }

    /// <summary>The last exchange with one peer about one application.</summary>
    private sealed class Turn
    {
        public Task<bool> Task { get; set; } = System.Threading.Tasks.Task.FromResult(false);

        public long? Ended { get; set; }

        public TimeSpan Wait { get; set; }

        public ulong Digest { get; set; }

        /// <summary>The highest version that the peer runs; null for none.</summary>
        public Version? Maximal { get; set; }
    }
}
