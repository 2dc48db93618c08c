using VersionManager.Kernel.Sockets;

namespace VersionManager.ProxyService.Listeners;

/// <summary>What a drain does next with a TCP connection.</summary>
internal enum DrainStep
{
    None,

    /// <summary>Further requests are dropped.</summary>
    Block,

    /// <summary>The server reads the end of its input, finishes its request, and closes the connection itself.</summary>
    EndInput,

    /// <summary>The server can no longer respond.</summary>
    Cut,
}

/// <summary>Decides how to close the host's connections between requests. All times are milliseconds.</summary>
/// <param name="multiplexes">See <see cref="ImportedServer.Multiplexes"/>.</param>
/// <remarks>A connection ends as soon as it has its response, since it may hold a lock that another one needs. Blocked readers
/// end last: a request in flight may hand one a job, which would be lost with it.</remarks>
internal sealed class DrainPolicy(bool multiplexes)
{
    private const int LongLived = 1000,
        BlockingRead = 250,
        Silence = 25,
        PooledResponses = 100;

    private readonly Dictionary<ulong, long> _firstSeen = [];
    private readonly Dictionary<ulong, (DrainStep Step, long At)> _taken = [];
    private readonly Dictionary<ulong, uint> _sentSegments = [];
    private long? _started;
    private long _lastProducer;

    /// <summary>Records the open connections, and says whether each that is older than the watch counts as pooled.</summary>
    public bool Watch(IReadOnlyList<HostConnection> open, long now)
    {
        _started ??= now;
        foreach (ulong closed in _firstSeen.Keys.Except(open.Select(each => each.Inode)).ToArray())
            _firstSeen.Remove(closed);
        foreach (HostConnection connection in open)
            _firstSeen.TryAdd(connection.Inode, now);
        return !open.Any(each => _firstSeen[each.Inode] == _started && IsYoung(each, now));
    }

    /// <summary>The next step of each connection that the drain waits for; empty when it is done.</summary>
    /// <remarks>A Unix socket shows no activity, so pooled connections there are left to the deactivate hook.</remarks>
    public List<(HostConnection Connection, DrainStep Step)> Next(
        IReadOnlyList<HostConnection> open,
        long paused,
        long now,
        long grace
    )
    {
        bool isLastCall = now >= paused + grace - Math.Min(grace / 4, Silence);
        ILookup<bool, HostConnection> young = open.ToLookup(each => !isLastCall && IsYoung(each, paused));
        HostConnection[] pooled = [.. young[false].Where(each => each.Tcp is not null)];
        if (young[true].Any() || pooled.Any(MayProduce))
            _lastProducer = now;
        List<(HostConnection, DrainStep)> steps = [.. young[true].Select(each => (each, DrainStep.None))];
        foreach (HostConnection connection in pooled)
        {
            DrainStep step = StepOf(connection, paused, now);
            if (step != DrainStep.None)
                _taken[connection.Inode] = (step, now);
            _sentSegments[connection.Inode] = connection.Tcp!.Value.SentSegments;
            steps.Add((connection, step));
        }

        return steps;
    }

    // Within one tick of the kernel's clock, only acknowledgments show the order: a request acknowledges all that was sent.
    private static bool HasResponded(TcpStatus tcp) =>
        tcp.SinceSent == tcp.SinceReceived
            ? tcp.Unacknowledged > 0 || tcp.SinceAcknowledged < tcp.SinceReceived
            : tcp.SinceSent < tcp.SinceReceived;

    private bool IsYoung(HostConnection connection, long now) =>
        now - _firstSeen.GetValueOrDefault(connection.Inode, now) < LongLived
        && connection.Tcp is null or { SentSegments: < PooledResponses, SinceReceived: < LongLived };

    private bool MayProduce(HostConnection connection)
    {
        TcpStatus tcp = connection.Tcp!.Value;
        if (!_taken.ContainsKey(connection.Inode))
            return true;
        if (tcp.SinceReceived >= LongLived)
            return false;
        if (connection.HasUnread || HasResponded(tcp))
            return true;
        // Other servers finish a slow request even after the end of their input.
        if (multiplexes)
            return tcp.SinceSent > tcp.SinceReceived || tcp.SinceReceived < BlockingRead;
        return tcp.SinceSent > tcp.SinceReceived && tcp.SinceReceived < BlockingRead;
    }

    private DrainStep StepOf(HostConnection connection, long paused, long now)
    {
        TcpStatus tcp = connection.Tcp!.Value;
        if (!_taken.TryGetValue(connection.Inode, out (DrainStep Step, long At) taken))
            return DrainStep.Block;
        bool isRecent = tcp.SinceReceived < LongLived + now - paused;
        bool isSending = tcp.UnsentBytes > 0 || tcp.SentSegments != _sentSegments[connection.Inode];
        if (isRecent && (isSending || connection.HasUnread))
            return DrainStep.None;
        if (taken.Step != DrainStep.Block)
        {
            bool mayRespond = isRecent && (!HasResponded(tcp) || tcp.SinceSent < Silence);
            return mayRespond || now - taken.At < Silence ? DrainStep.None : DrainStep.Cut;
        }

        if (isRecent && HasResponded(tcp))
            return multiplexes && tcp.SinceSent < Silence ? DrainStep.None : DrainStep.EndInput;
        return now - _lastProducer < Silence ? DrainStep.None : DrainStep.EndInput;
    }
}
