using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Tracing;

/// <summary>
/// Records one guest's part in a probe: the messages that contain the marker, and their responses. Other messages are discarded
/// as soon as they end. All threads of the relay call it.
/// </summary>
public sealed class GuestTrace
{
    internal const int MaximalMessages = 256,
        MaximalBytes = 4 << 20,
        MaximalFlows = 16_384;

    private readonly Lock _lock = new();
    private readonly byte[] _marker;
    private readonly List<CapturedMessage> _messages = [];
    private readonly Dictionary<FlowKey, TracedFlow> _datagramFlows = [];
    private readonly HashSet<TracedFlow> _connections = [];
    private readonly HashSet<uint> _contacted = [];
    private readonly Dictionary<(TraceGapKind Kind, uint Peer), long> _gaps = [];
    private CapturedMessage? _response;
    private long _order;
    private int _bytes;
    private bool _isFull;
    private volatile bool _hasEnded;

    internal GuestTrace(ReleaseKey key, byte[] marker) => (Key, _marker) = (key, marker);

    /// <summary>The guest's key, which for a shadow has the shadow's name.</summary>
    public ReleaseKey Key { get; }

    internal bool HasEnded => _hasEnded;

    private bool IsRecording => !_isFull && !_hasEnded;

    /// <summary>Records that a probe is about to be sent to the guest.</summary>
    /// <param name="protocol">The probe's protocol; null for a command.</param>
    /// <param name="port">The guest's port.</param>
    /// <param name="payload">The probe.</param>
    public void RecordProbe(TransportProtocol? protocol, int port, ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            if (!IsRecording)
                return;
            var flow = new TracedFlow(this, new FlowKey(protocol, Peer: 0, (ushort)port, PeerPort: 0));
            var probe = new CapturedMessage(flow, isOutput: false, ++_order);
            Keep(probe);
            Append(probe, payload);
            _response = new CapturedMessage(flow, isOutput: true, _order) { IsResponse = true };
        }
    }

    /// <summary>Records a part of the guest's response to the probe.</summary>
    public void RecordResponse(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            if (!IsRecording || _response is null)
                return;
            Keep(_response);
            Append(_response, bytes);
        }
    }

    /// <summary>Begins to follow a connection.</summary>
    internal TracedFlow Follow(FlowKey key, bool isNew) => new(this, key) { IsShared = !isNew };

    /// <summary>Records bytes of a connection, before they are passed on.</summary>
    internal void Record(TracedFlow flow, bool isOutput, ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            if (!IsRecording)
                return;
            _isFull |= _connections.Add(flow) && _connections.Count > MaximalFlows;
            if (flow.Current?.IsOutput != isOutput)
            {
                EndMessage(flow);
                flow.Current = Begin(flow, isOutput);
            }
            CapturedMessage message = flow.Current;
            message.HasGrown = message.HasMarker;
            Append(message, bytes);
            Classify(message);
        }
    }

    /// <summary>Records the end of a connection.</summary>
    internal void Closed(TracedFlow flow, bool wasEstablished)
    {
        lock (_lock)
        {
            if (!IsRecording)
                return;
            EndMessage(flow);
            _connections.Remove(flow);
            if (!wasEstablished)
                AddGap(TraceGapKind.FailedConnection, flow.Key.Peer, order: 0);
        }
    }

    /// <summary>Records a datagram, before it is passed on.</summary>
    internal void Record(FlowKey key, bool isOutput, ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            if (!IsRecording)
                return;
            if (!_datagramFlows.TryGetValue(key, out TracedFlow? flow))
                _datagramFlows[key] = flow = new TracedFlow(this, key);
            _isFull |= _datagramFlows.Count > MaximalFlows;
            CapturedMessage message = Begin(flow, isOutput);
            Append(message, bytes);
            Classify(message);
            if (message is { IsResponse: true, HasMarker: false })
            {
                flow.Presumed = message;
            }
            else if (message.HasMarker && flow.Presumed is { } presumed && presumed.IsOutput == isOutput)
            {
                // This is the response, and the earlier datagram was other traffic.
                _messages.Remove(presumed);
                (flow.Presumed, flow.Request) = (null, null);
            }
            // Between two servers' ports, an unmarked datagram is no more likely a response than anything else.
            if (key.GuestPort == key.PeerPort)
                flow.Request = null;
            flow.Current = message;
            EndMessage(flow);
        }
    }

    /// <summary>What has been recorded, of the sender of the probe and of those peers that are nodes.</summary>
    internal VersionTrace Read(Func<uint, bool> isNode)
    {
        lock (_lock)
        {
            return new VersionTrace(
                Key.Version,
                [
                    .. from message in _messages
                    where message.Flow.Key.Peer == 0 || isNode(message.Flow.Key.Peer)
                    orderby message.Order
                    select message.ToInfo(),
                ],
                [
                    .. from gap in _gaps
                    where gap.Key.Kind == TraceGapKind.FailedConnection || isNode(gap.Key.Peer)
                    select new TraceGap(gap.Key.Kind, Ipv4.ToAddress(gap.Key.Peer).ToString(), gap.Value),
                    .. _isFull ? [new TraceGap(TraceGapKind.Full)] : Array.Empty<TraceGap>(),
                ]
            );
        }
    }

    /// <summary>Stops recording and releases the captured bytes, which open connections would otherwise keep alive.</summary>
    internal void End()
    {
        lock (_lock)
        {
            _hasEnded = true;
            foreach (TracedFlow flow in _connections)
                (flow.Current, flow.Request) = (null, null);
            _connections.Clear();
            _messages.Clear();
            _datagramFlows.Clear();
            _response = null;
        }
    }

    private CapturedMessage Begin(TracedFlow flow, bool isOutput)
    {
        bool isResponse = flow.Request?.IsOutput == !isOutput;
        if (isResponse)
            flow.Request = null;
        var message = new CapturedMessage(flow, isOutput, ++_order) { IsResponse = isResponse };
        if (isResponse)
            Keep(message);
        return message;
    }

    private void Append(CapturedMessage message, ReadOnlySpan<byte> bytes)
    {
        int searched = Math.Max(0, message.Data.Length - _marker.Length + 1);
        _bytes -= message.Size;
        message.Append(bytes);
        _bytes += message.Size;
        _isFull |= _bytes > MaximalBytes;
        message.HasMarker |= message.Data[searched..].IndexOf(_marker) >= 0;
        // Every input that arrived before an output's last byte may have influenced it.
        if (message.IsOutput)
            message.Order = ++_order;
    }

    private void Classify(CapturedMessage message)
    {
        if (message is { HasMarker: true, IsKept: false })
        {
            Keep(message);
            message.Flow.Request = message;
        }
        if (_messages.Count == 0)
            return;
        uint peer = message.Flow.Key.Peer;
        if (message.IsOutput)
            _isFull |= _contacted.Add(peer) && _contacted.Count > MaximalFlows;
        else if (_contacted.Contains(peer))
            AddGap(TraceGapKind.Exchange, peer, message.Order);
    }

    private void Keep(CapturedMessage message)
    {
        if (message.IsKept)
            return;
        message.IsKept = true;
        _messages.Add(message);
        _isFull |= _messages.Count > MaximalMessages;
    }

    private void EndMessage(TracedFlow flow)
    {
        if (flow.Current is { IsKept: false } other)
        {
            _bytes -= other.Size;
            flow.IsShared = true;
        }
        flow.Current = null;
    }

    private void AddGap(TraceGapKind kind, uint peer, long order) =>
        _isFull |= _gaps.TryAdd((kind, peer), order) && _gaps.Count > MaximalFlows;
}
