namespace VersionManager.DataPath.Fencing;

/// <summary>Follows the activity of a guest's TCP connections. Not thread-safe.</summary>
internal sealed class ConnectionWatch(GuestClients clients, TrackedClients tracked, SegmentSockets sockets, TimeProvider time)
{
    // A guest that sends without a break must not keep the caller from its deadline.
    private const int MaximalBatch = 4096;

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<ConnectionKey, ConnectionActivity> _connections = [];
    private ConnectionActivity[] _earlier = [];
    private TimeSpan _probed,
        _pruned;

    /// <summary>The time since the watch was created.</summary>
    public TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Whether each client connection that is older than the watch has been watched for long enough.</summary>
    public bool IsReady => _earlier.All(activity => activity.IsUnderstood(Now, watched: Now - _probed));

    /// <summary>The activity of a connection that <see cref="OpenClients"/> returned.</summary>
    public ConnectionActivity this[ClientConnection connection] => _connections[connection.Key];

    /// <summary>Finds the existing client connections, and probes them to learn their sequence numbers.</summary>
    public void Start()
    {
        ClientConnection[] open = clients.Open(tracked.Start());

        _earlier =
        [
            .. from connection in open
            select _connections[connection.Key] = new ConnectionActivity(opened: null)
            {
                Age = clients.AgeOf(connection) ?? default,
            },
        ];
        foreach (ClientConnection connection in open)
        {
            Read();
            if (this[connection].Received is null)
                sockets.Send(connection.ToGuest(TcpSegment.Ack, sequence: 0));
        }
        _probed = Now;
    }

    /// <summary>The open client connections.</summary>
    public List<ClientConnection> OpenClients()
    {
        List<ClientConnection> open = clients.OpenAmong(
            _connections.Where(entry => !entry.Value.IsClosed).Select(entry => entry.Key)
        );
        tracked.Verify(open);
        return open;
    }

    /// <summary>Processes captured segments; false if more are waiting.</summary>
    public bool Read()
    {
        tracked.Read();
        for (int count = 0; count < MaximalBatch; count++)
        {
            if (!sockets.TryReceive(TimeSpan.Zero, out TcpSegment? segment))
                return true;
            if (segment is null)
                continue;
            var key = ConnectionKey.Of(segment);
            if ((segment.Flags & TcpSegment.Syn) != 0 || !_connections.TryGetValue(key, out ConnectionActivity? activity))
                _connections[key] = activity = new ConnectionActivity(opened: Now);
            activity.Observe(segment, Now);
        }
        return false;
    }

    /// <summary>Once a second, forgets silent connections that are closed or do not belong to clients.</summary>
    public void Prune()
    {
        if (Now - _pruned < ConnectionActivity.LongLived)
            return;
        HashSet<ConnectionKey> open = [.. OpenClients().Select(connection => connection.Key)];
        foreach ((ConnectionKey key, ConnectionActivity activity) in _connections)
            if (activity.LastSeen < _pruned && !open.Contains(key))
                _connections.Remove(key);
        tracked.Refresh();
        _pruned = Now;
    }
}
