namespace VersionManager.DataPath.Fencing;

/// <summary>Infers from the segments that a guest sends whether a connection is between requests. A higher acknowledgment number
/// means that a request arrived, and payload is taken for its response.</summary>
/// <param name="opened">When the connection was opened; null if that was before the observation.</param>
internal sealed class ConnectionActivity(TimeSpan? opened)
{
    /// <summary>An older connection counts as pooled, and an older request as a blocking read or a watch.</summary>
    public static readonly TimeSpan LongLived = TimeSpan.FromSeconds(1);

    /// <summary>How long a request is waited for on a connection that has made blocking reads.</summary>
    public static readonly TimeSpan BlockingRead = TimeSpan.FromMilliseconds(250);

    /// <summary>The error of a request's arrival time, which shows only in a delayed acknowledgment.</summary>
    public static readonly TimeSpan Uncertainty = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan Shortest = BlockingRead + Uncertainty;

    private const int PooledResponses = 100,
        LongResponse = 8192;

    // How long a guest must be silent before its response counts as complete.
    private static readonly TimeSpan ShortSilence = TimeSpan.FromMilliseconds(1),
        LongSilence = TimeSpan.FromMilliseconds(25);

    private TimeSpan _silence = ShortSilence;
    private TimeSpan? _responseStarted;
    private TimeSpan _responded;
    private TimeSpan _slowestResponse;
    private bool _isUnanswered;
    private bool _makesBlockingReads;
    private bool _getsPushes;
    private int _responses;
    private long _responseBytes;

    /// <summary>How old it is known to have been when the observation began.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>The next sequence number that the guest expects; null until it has sent a segment.</summary>
    public uint? Received { get; private set; }

    /// <summary>The next sequence number that the guest sends.</summary>
    public uint Sent { get; private set; }

    /// <summary>When the last request arrived; null if none has been seen.</summary>
    public TimeSpan? Requested { get; private set; }

    /// <summary>Whether the guest may send data without a further request, as to a blocked reader or a subscriber. A connection
    /// that has been silent throughout may be either.</summary>
    public bool MayReceive => _isUnanswered || Requested is null || _getsPushes;

    /// <summary>When the guest last sent a segment.</summary>
    public TimeSpan LastSeen { get; private set; }

    /// <summary>Whether the guest has sent a FIN or a reset, so that no more responses follow.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Whether the client is likely to close the connection by itself soon.</summary>
    /// <param name="cutoff">Connections opened before this are long-lived.</param>
    public bool IsYoung(TimeSpan cutoff) => opened > cutoff && _responses < PooledResponses;

    /// <summary>Whether more observation would not change how an earlier connection is drained.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="watched">How long it has been observed.</param>
    /// <remarks>By then it is long-lived. A reader that was blocked at the start has either shown that, or made a request
    /// that is long-lived.</remarks>
    public bool IsUnderstood(TimeSpan now, TimeSpan watched) =>
        IsClosed
        || watched >= LongLived + Shortest
        || (watched >= Shortest && watched + Age >= LongLived && !(_isUnanswered && now - Requested > Uncertainty));

    /// <summary>Whether a response is worth waiting for.</summary>
    /// <param name="cutoff">Requests received before this are long-lived.</param>
    /// <param name="now">The current time.</param>
    public bool IsBusy(TimeSpan cutoff, TimeSpan now) =>
        _isUnanswered
            ? Requested > cutoff && !(_makesBlockingReads && now - Requested > BlockingRead + _slowestResponse)
            : _responseStarted > cutoff && now - _responded < (_responseBytes > LongResponse ? LongSilence : _silence);

    /// <summary>Records a segment that the guest sent.</summary>
    public void Observe(TcpSegment segment, TimeSpan now)
    {
        LastSeen = now;
        IsClosed |= (segment.Flags & (TcpSegment.Fin | TcpSegment.Reset)) != 0;
        if (IsClosed || (segment.Flags & TcpSegment.Ack) == 0)
            return;
        uint end = segment.Sequence + segment.Length;
        if (Received is not { } received)
        {
            (Received, Sent) = (segment.Acknowledgment, end);
            return;
        }
        if ((int)(segment.Acknowledgment - received) > 0)
            (Received, Requested, _isUnanswered) = (segment.Acknowledgment, now, true);
        if ((int)(end - Sent) > 0)
        {
            Sent = end;
            ObservePayload(segment, now);
        }
    }

    private void ObservePayload(TcpSegment segment, TimeSpan now)
    {
        if (_isUnanswered)
        {
            (_responses, _responseBytes, _responseStarted) = (_responses + 1, 0, now);
            TimeSpan latency = now - Requested!.Value;
            if (latency >= LongLived - Uncertainty)
                _makesBlockingReads = true;
            else if (latency > _slowestResponse)
                _slowestResponse = latency;
        }
        else if (_responseStarted is null)
        {
            // Its request, if there was one, is older than the observation.
            _responseStarted = now;
            _makesBlockingReads = opened is null && now >= BlockingRead;
        }
        else
            _getsPushes |= now - _responded > LongSilence;
        _getsPushes |= segment.IsHttp2Control;
        // With pipelining, HTTP/2 or responses in several parts, the first payload after a request may not be the last.
        if (segment.IsHttp2Control || (!_isUnanswered && _responses > 0))
            _silence = LongSilence;
        _responseBytes += segment.Length;
        (_responded, _isUnanswered) = (now, false);
    }
}
