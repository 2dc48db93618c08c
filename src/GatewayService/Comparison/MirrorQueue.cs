namespace VersionManager.GatewayService.Comparison;

/// <summary>
/// Starts mirrored requests in the order in which their clients got their responses. A request that began after another had
/// ended waits for that one, unless both are reads. It always waits for the shadow's counterpart of its cookie.
/// </summary>
internal sealed class MirrorQueue : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Queue<Exchange> _waiting = [];
    private readonly List<Exchange> _running = [];
    private readonly MirrorOptions _options;
    private readonly TimeProvider _time;
    private readonly Action<Exchange> _start;
    private readonly Action<Exchange> _shed;
    private readonly ITimer _timer;
    private int _waitingReads;
    private bool _isScheduled;
    private bool _isClosed;

    /// <param name="options">The limits.</param>
    /// <param name="time">The clock.</param>
    /// <param name="start">Begins to send a request, which ends with <see cref="Complete"/>. It runs under the lock.</param>
    /// <param name="shed">Gets a request that will not be sent. It runs under the queue's lock.</param>
    public MirrorQueue(MirrorOptions options, TimeProvider time, Action<Exchange> start, Action<Exchange> shed)
    {
        (_options, _time, _start, _shed) = (options, time, start, shed);
        _timer = time.CreateTimer(_ => Complete(null), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The number of requests that wait or are in flight.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _waiting.Count + _running.Count;
        }
    }

    public void Add(Exchange exchange)
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            exchange.Ended = _time.GetTimestamp();
            _waiting.Enqueue(exchange);
            _waitingReads += exchange.IsWrite ? 0 : 1;
            Schedule();
        }
    }

    /// <summary>Gives up all waiting reads, to free their memory for a write.</summary>
    public void ShedReads()
    {
        lock (_gate)
        {
            for (int left = _waitingReads > 0 ? _waiting.Count : 0; left > 0; left--)
            {
                Exchange exchange = Take();
                if (exchange.IsWrite)
                    _waiting.Enqueue(exchange);
                else
                    _shed(exchange);
            }
        }
    }

    /// <summary>Starts the requests that may run now.</summary>
    /// <param name="finished">The request that has ended; null when the timer calls.</param>
    public void Complete(Exchange? finished)
    {
        lock (_gate)
        {
            if (finished is null)
                _isScheduled = false;
            else
                _running.Remove(finished);
            while (_waiting.TryPeek(out Exchange? next))
            {
                TimeSpan waited = _time.GetElapsedTime(next.Ended);
                if (waited > (next.IsWrite ? _options.MaxWriteWait : _options.MaxReadWait))
                    _shed(Take());
                else if (MayStart(next, isLate: waited > _options.Backlog))
                {
                    _running.Add(Take());
                    _start(next);
                }
                else
                {
                    Schedule();
                    break;
                }
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            _waiting.Clear();
            _timer.Dispose();
        }
    }

    private Exchange Take()
    {
        Exchange exchange = _waiting.Dequeue();
        _waitingReads -= exchange.IsWrite ? 0 : 1;
        return exchange;
    }

    private void Schedule()
    {
        if (!_isScheduled)
            _isScheduled = _timer.Change(_options.BatchDelay, Timeout.InfiniteTimeSpan);
    }

    private bool MayStart(Exchange next, bool isLate)
    {
        foreach (Exchange earlier in _running)
        {
            bool overlapped = next.Began < earlier.Ended;
            bool mayOverlap = (earlier.IsWrite, next.IsWrite) switch
            {
                // More concurrency than the active version had would make the shadow look slower.
                (false, false) => overlapped || isLate,
                // One at a time reproduces the active version's order best.
                (true, true) => overlapped
                    && isLate
                    && (next.Path != earlier.Path || next.Method == "POST" && earlier.Method == "POST"),
                _ => overlapped,
            };
            if (!mayOverlap || next.ReturnsCookieOf(earlier))
                return false;
        }
        return _running.Count < _options.Concurrency;
    }
}
