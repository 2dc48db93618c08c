using System.Diagnostics;

namespace VersionManager.DataPath.Fencing;

/// <summary>Resets both ends of connections that the node no longer forwards, so that a waiting client reconnects.</summary>
/// <remarks>
/// A reset needs the right sequence number (RFC 5961). The guest reveals both ends' numbers in its reply to an out-of-window
/// probe, and answers with a reset once its socket is gone. <c>ss --kill</c> would need a kernel option that some hosts and
/// User-mode Linux lack.
/// </remarks>
internal sealed class ConnectionReset(SegmentSockets sockets, IEnumerable<ClientConnection> connections)
{
    // Linux answers one such probe per connection in 500 ms (tcp_invalid_ratelimit).
    private const int Rounds = 20;
    private static readonly TimeSpan RoundLength = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<ConnectionKey, ClientConnection> _open = connections
        .DistinctBy(connection => connection.Key)
        .ToDictionary(connection => connection.Key);

    /// <summary>Blocks until the guest has closed every connection, or for about two seconds.</summary>
    public void Run()
    {
        for (uint round = 0; round < Rounds && _open.Count > 0; round++)
        {
            foreach (ClientConnection[] batch in _open.Values.ToArray().Chunk(64))
            {
                // Each round tries another quarter of the sequence space, in case a probe fell inside the window.
                foreach (ClientConnection connection in batch)
                    sockets.Send(connection.ToGuest(TcpSegment.Ack, round << 30));
                AnswerCaptured(TimeSpan.Zero);
            }
            AnswerCaptured(RoundLength);
        }
    }

    private void AnswerCaptured(TimeSpan timeout)
    {
        long start = Stopwatch.GetTimestamp();
        while (
            _open.Count > 0
            && Stopwatch.GetElapsedTime(start) < RoundLength
            && sockets.TryReceive(timeout, out TcpSegment? segment)
        )
        {
            if (segment is not null && _open.TryGetValue(ConnectionKey.Of(segment), out ClientConnection? connection))
                Answer(connection, segment);
        }
    }

    private void Answer(ClientConnection connection, TcpSegment fromGuest)
    {
        if ((fromGuest.Flags & TcpSegment.Ack) != 0)
        {
            sockets.Send(connection.ToGuest(TcpSegment.Reset, fromGuest.Acknowledgment));
            // Asks for confirmation now instead of in the next round.
            sockets.Send(connection.ToGuest(TcpSegment.Ack, fromGuest.Acknowledgment));
            var toClient = new TcpSegment(connection.Server, connection.Client, TcpSegment.Reset, fromGuest.Sequence);
            sockets.Send(toClient);
            // The client may or may not have received this segment.
            if (fromGuest.Length > 0)
                sockets.Send(toClient with { Sequence = fromGuest.Sequence + fromGuest.Length });
        }
        if ((fromGuest.Flags & TcpSegment.Reset) != 0)
            _open.Remove(connection.Key);
    }
}
