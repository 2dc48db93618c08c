namespace VersionManager.Contracts.Tracing;

/// <summary>What a node has recorded of a probe: <c>GET /v1/traces/{application}/{id}</c>.</summary>
/// <param name="Addresses">The node's IPv4 addresses. The first is the one by which peers know it.</param>
/// <param name="Versions">The records of those traced versions that run on the node.</param>
public sealed record TraceInfo(IReadOnlyList<string> Addresses, IReadOnlyList<VersionTrace> Versions);

/// <summary>What one guest sent and received for a probe.</summary>
/// <param name="Version">The guest's version.</param>
/// <param name="Messages">The probe's messages, in local order.</param>
/// <param name="Gaps">The ways in which the guest may have exchanged messages that are not listed.</param>
public sealed record VersionTrace(Version Version, IReadOnlyList<TraceMessage> Messages, IReadOnlyList<TraceGap> Gaps);

/// <summary>A datagram, or the bytes that one end of a TCP connection sent before the other end sent again.</summary>
/// <param name="Order">Its position among the guest's events: that of an input's first byte, or of an output's last.</param>
/// <param name="IsOutput">Whether the guest sent it.</param>
/// <param name="Peer">The other node's address; null for the probe itself and its response.</param>
/// <param name="Protocol">The protocol; null for a command.</param>
/// <param name="GuestPort">The guest's port.</param>
/// <param name="PeerPort">The other end's port.</param>
/// <param name="Length">Its length in bytes.</param>
/// <param name="Hash">The FNV-1a hash of all its bytes, in hexadecimal.</param>
/// <param name="Data">Its first <see cref="MaximalData"/> bytes, with secrets redacted.</param>
public sealed record TraceMessage(
    long Order,
    bool IsOutput,
    string? Peer,
    TransportProtocol? Protocol,
    int GuestPort,
    int PeerPort,
    long Length,
    string Hash,
    byte[] Data
)
{
    /// <summary>The most bytes that are kept of a message, and searched for the marker.</summary>
    public const int MaximalData = 32 * 1024;

    /// <summary>Whether it contains the marker. If not, it is the response to a message that does.</summary>
    public bool HasMarker { get; init; }

    /// <summary>Whether its flow also carried other traffic, so that its bytes may not all be the probe's.</summary>
    public bool IsShared { get; init; }
}

/// <summary>Why a trace may lack messages.</summary>
public enum TraceGapKind
{
    /// <summary>An offloaded TCP connection with the peer was open when the trace was last started.</summary>
    OpenConnection,

    /// <summary>The peer has offloaded a UDP flow. It returns to the relay only if the peer is traced too.</summary>
    OffloadedDatagrams,

    /// <summary>A connection with the peer could not be established.</summary>
    FailedConnection,

    /// <summary>After the probe arrived, the guest sent something to the peer and then received something from it.</summary>
    Exchange,

    /// <summary>The guest has IPv6, which never uses the relay.</summary>
    Ip6,

    /// <summary>The trace reached a size limit.</summary>
    Full,
}

/// <summary>A way in which a guest may have exchanged messages that its trace lacks.</summary>
/// <param name="Kind">The way.</param>
/// <param name="Peer">The other node's address; null if the gap concerns all peers.</param>
/// <param name="Order">The position among the guest's events from which it matters.</param>
public sealed record TraceGap(TraceGapKind Kind, string? Peer = null, long Order = 0);
