namespace VersionManager.DataPath.Fencing;

/// <summary>Lets young connections finish, and resets the others between requests.</summary>
/// <remarks>Each connection is reset as soon as it is idle, since it may hold a lock that another one's request needs.</remarks>
internal sealed class GracefulClose(GuestClients clients, SegmentSockets sockets, ConnectionWatch watch, RequestBlock block)
{
    // The end of the grace period, in which young connections are treated like pooled ones.
    private static readonly TimeSpan LastCall = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan LookupInterval = TimeSpan.FromMilliseconds(5),
        BlockMargin = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ConnectionKey, (uint Received, uint Sent)> _resets = [];

    /// <summary>Blocks until all connections are closed or the grace period ends, and returns those that it reset.</summary>
    public IReadOnlyCollection<ConnectionKey> Run(TimeSpan grace, CancellationToken cancellation)
    {
        watch.Read();
        TimeSpan paused = watch.Now,
            cutoff = paused - (grace > ConnectionActivity.LongLived ? grace : ConnectionActivity.LongLived),
            deadline = paused + grace,
            lastCall = deadline - (grace / 4 < LastCall ? grace / 4 : LastCall),
            lookedUp = paused;
        List<ClientConnection> open = watch.OpenClients();
        while (open.Count > 0 && watch.Now < deadline && clients.HasLink)
        {
            cancellation.ThrowIfCancellationRequested();
            ClientConnection[] due = [.. open.Where(connection => watch.Now >= lastCall || !watch[connection].IsYoung(cutoff))];
            block.Add(due, grace + BlockMargin);
            foreach (ClientConnection connection in due)
                if (watch.Read() && !watch[connection].IsBusy(cutoff, watch.Now))
                    Reset(connection);
            bool isCurrent = watch.Read();
            // Those that never answered the probe are left to the disconnector.
            open.RemoveAll(connection => watch[connection] is { IsClosed: true } or { Received: null });
            // A guest sends nothing when a client closes with a reset.
            if (watch.Now - lookedUp > LookupInterval)
                (open, lookedUp) = (clients.OpenAmong(open.Select(connection => connection.Key)), watch.Now);
            if (open.Count > 0 && isCurrent)
                Thread.Sleep(1);
        }
        cancellation.ThrowIfCancellationRequested();
        open.ForEach(Reset);
        return _resets.Keys;
    }

    // The guest ignores the reset if it has received a request that it has not acknowledged yet (RFC 5961). It answers the probe
    // with that acknowledgment, or else with a reset of its own, which follows the last response to the client.
    private void Reset(ClientConnection connection)
    {
        if (
            watch[connection] is not { IsClosed: false, Received: { } received, Sent: var sent }
            || _resets.GetValueOrDefault(connection.Key) == (received, sent)
        )
            return;
        _resets[connection.Key] = (received, sent);
        sockets.Send(connection.ToGuest(TcpSegment.Reset, received));
        sockets.Send(connection.ToGuest(TcpSegment.Ack, received - 1, sent));
    }
}
