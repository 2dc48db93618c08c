using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Tracing;

/// <summary>A flow, as its guest sees it.</summary>
/// <param name="Protocol">Its protocol; null for a command.</param>
/// <param name="Peer">The other node; 0 for the sender of the probe.</param>
/// <param name="GuestPort">The guest's port.</param>
/// <param name="PeerPort">The other end's port.</param>
internal readonly record struct FlowKey(TransportProtocol? Protocol, uint Peer, ushort GuestPort, ushort PeerPort);

/// <summary>A message that is being recorded: its first bytes, and the length and hash of all.</summary>
internal sealed class CapturedMessage(TracedFlow flow, bool isOutput, long order)
{
    private const ulong FnvBasis = 14695981039346656037,
        FnvPrime = 1099511628211;

    private byte[] _data = [];
    private ulong _hash = FnvBasis;
    private long _length;

    public TracedFlow Flow => flow;

    public bool IsOutput => isOutput;

    public long Order { get; set; } = order;

    public bool HasMarker { get; set; }

    /// <summary>Whether it follows a marked request in the opposite direction.</summary>
    public bool IsResponse { get; init; }

    /// <summary>Whether it belongs to the probe.</summary>
    public bool IsKept { get; set; }

    /// <summary>Whether more bytes came after the marker was found.</summary>
    public bool HasGrown { get; set; }

    public ReadOnlySpan<byte> Data => _data.AsSpan(0, (int)Math.Min(_length, TraceMessage.MaximalData));

    /// <summary>The memory that it holds, in bytes.</summary>
    public int Size => _data.Length;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        int kept = Data.Length,
            added = Math.Min(bytes.Length, TraceMessage.MaximalData - kept);
        if (kept + added > _data.Length)
            Array.Resize(ref _data, Math.Clamp(2 * _data.Length, kept + added, TraceMessage.MaximalData));
        bytes[..added].CopyTo(_data.AsSpan(kept));
        _length += bytes.Length;
        // The marker cannot be found any more, so nobody will ask for the hash of this bulk transfer.
        if (added == 0 && !IsKept)
            return;
        foreach (byte next in bytes)
            _hash = (_hash ^ next) * FnvPrime;
    }

    public TraceMessage ToInfo() =>
        new(
            Order,
            isOutput,
            flow.Key.Peer == 0 ? null : Ipv4.ToAddress(flow.Key.Peer).ToString(),
            flow.Key.Protocol,
            flow.Key.GuestPort,
            flow.Key.PeerPort,
            _length,
            _hash.ToString("x16", CultureInfo.InvariantCulture),
            Data.ToArray()
        )
        {
            HasMarker = HasMarker,
            // A datagram has boundaries. On a connection without responses, later messages look like more of the same one.
            IsShared =
                flow.Key.Protocol == TransportProtocol.Udp
                    ? flow.IsShared && !HasMarker
                    : flow.IsShared || (flow.Current == this && HasGrown && !IsResponse),
        };
}

/// <summary>The state of a flow in a trace.</summary>
internal sealed class TracedFlow(GuestTrace trace, FlowKey key)
{
    public GuestTrace Trace => trace;

    public FlowKey Key => key;

    /// <summary>Whether it carried anything but the probe's messages, or may have before the trace began.</summary>
    public bool IsShared { get; set; }

    /// <summary>The message that a connection is carrying.</summary>
    public CapturedMessage? Current { get; set; }

    /// <summary>The marked request that has no response yet.</summary>
    public CapturedMessage? Request { get; set; }

    /// <summary>The datagram without the marker that was taken for the response.</summary>
    public CapturedMessage? Presumed { get; set; }
}
