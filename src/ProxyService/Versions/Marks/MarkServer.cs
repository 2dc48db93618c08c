using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;

namespace VersionManager.ProxyService.Versions.Marks;

/// <summary>Answers peers that exchange marks: merges theirs, then sends all of this node's.</summary>
internal sealed class MarkServer(MarkTable table, TimeProvider clock, ILogger<MarkServer> log) : IPeerStreamHandler
{
    private const int MaximalStreams = 128,
        MaximalStreamsOfAPeer = 16,
        MaximalOfAPeer = 64,
        MaximalPeers = 4096;
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10),
        ExchangeTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<IPAddress, (long Began, int Count)> _peers = new();
    private readonly Dictionary<IPAddress, int> _streams = [];

    /// <inheritdoc/>
    public PeerAnswer Check(PeerRequest request)
    {
        if (request.Purpose != MarkMessage.Purpose || request.Application is not { } application)
            return StreamStatus.Malformed;
        // A node does not collect marks of applications that it does not know.
        if (!table.IsKnown(application))
            return StreamStatus.NoSuchVersion;
        return IsWithinLimit(request.Peer) && TryTake(request.Peer)
            ? new PeerAnswer(StreamStatus.Accepted) { Held = new ServedStream(this, request.Peer) }
            : StreamStatus.Overloaded;
    }

    /// <inheritdoc/>
    public async Task HandleAsync(PeerStream stream, PeerRequest request, CancellationToken cancellation)
    {
        using var deadline = new Deadline(ExchangeTimeout, clock, cancellation);
        try
        {
            if (await MarkStream.ReadAsync(stream, deadline.Token) is not { } told)
            {
                MarkLog.Malformed(log, request.Peer.ToString(), request.Application!);
                return;
            }
            await table.ReceiveAsync(request.Peer, request.Application!, told, deadline.Token);
            await MarkStream.SendAsync(stream, table.Of(request.Application!), deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            MarkLog.NotExchanged(log, request.Peer.ToString(), request.Application!, "it did not send its tombstones.");
        }
    }

    private bool TryTake(IPAddress peer)
    {
        lock (_streams)
        {
            int count = _streams.GetValueOrDefault(peer);
            if (count >= MaximalStreamsOfAPeer || _streams.Values.Sum() >= MaximalStreams)
                return false;
            _streams[peer] = count + 1;
            return true;
        }
    }

    private void End(IPAddress peer)
    {
        lock (_streams)
            if (--_streams[peer] == 0)
                _streams.Remove(peer);
    }

    private bool IsWithinLimit(IPAddress peer)
    {
        long now = clock.GetTimestamp();
        if (_peers.Count > MaximalPeers)
            _peers.Clear();
        return _peers
                .AddOrUpdate(
                    peer,
                    _ => (now, 1),
                    (_, last) => clock.GetElapsedTime(last.Began, now) >= Window ? (now, 1) : (last.Began, last.Count + 1)
                )
                .Count <= MaximalOfAPeer;
    }

    /// <summary>A stream that is served.</summary>
    private sealed class ServedStream(MarkServer server, IPAddress peer) : IDisposable
    {
        private MarkServer? _server = server;

        public void Dispose() => Interlocked.Exchange(ref _server, null)?.End(peer);
    }
}
