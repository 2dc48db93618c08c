using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using static VersionManager.Kernel.Netlink.ConntrackSocket;
using static VersionManager.Kernel.Netlink.FlowDump;
using static VersionManager.Kernel.Netlink.NetlinkRequest;

namespace VersionManager.Kernel.Netlink;

/// <summary>A tracked TCP or UDP flow of either address family, with its endpoints before and after translation.</summary>
/// <param name="Protocol">TCP or UDP.</param>
/// <param name="Original">The endpoints of the originator's packets, as it sends them.</param>
/// <param name="Reply">The endpoints of the responder's packets, as it sends them.</param>
/// <param name="IsOpen">Whether it is an open or half-closed TCP connection.</param>
/// <param name="Key">The attributes that identify the entry to the kernel.</param>
internal sealed record ConntrackEntry(
    TransportProtocol Protocol,
    (IPEndPoint From, IPEndPoint To) Original,
    (IPEndPoint From, IPEndPoint To) Reply,
    bool IsOpen,
    byte[] Key
)
{
    private const ushort OriginalTuple = 1,
        ReplyTuple = 2,
        Addresses = 1,
        Transport = 2,
        ProtocolNumber = 1,
        SourcePort = 2,
        DestinationPort = 3;

    private const ushort Timestamps = 20,
        Start = 1;

    private const byte TimeWait = 7;

    /// <summary>When the flow began; null if <c>nf_conntrack_timestamp</c> was off then.</summary>
    public DateTimeOffset? Started { get; init; }

    /// <summary>The flows that an address originated or responds to. Connections in TIME_WAIT are left out: there may be very
    /// many, and the kernel replaces such an entry when its ports are used again.</summary>
    /// <exception cref="IOException">The kernel refused.</exception>
    public static IReadOnlyList<ConntrackEntry> Of(IPAddress address)
    {
        List<ConntrackEntry> entries = [];
        byte family = FamilyOf(address);
        Check(Request(Get, All, family, [], Take));
        return entries;

        void Take(ReadOnlySpan<byte> attributes)
        {
            if (
                Parse(attributes, family) is { } entry
                && (entry.Original.From.Address.Equals(address) || entry.Reply.From.Address.Equals(address))
            )
                entries.Add(entry);
        }
    }

    /// <summary>The flow that has these endpoints in either direction; null if there is none.</summary>
    /// <exception cref="IOException">The kernel refused.</exception>
    public static ConntrackEntry? Lookup(TransportProtocol protocol, IPEndPoint from, IPEndPoint to) =>
        Lookup(FamilyOf(from.Address), KeyOf((byte)protocol, from, to));

    /// <summary>The attributes that identify a flow in the default zone to the kernel.</summary>
    public static byte[] KeyOf(byte protocol, IPEndPoint from, IPEndPoint to)
    {
        byte family = FamilyOf(from.Address);
        (ushort Source, ushort Destination) types = family == Ip4 ? ((ushort)1, (ushort)2) : ((ushort)3, (ushort)4);
        byte[] addresses =
        [
            .. Attribute(types.Source, from.Address.GetAddressBytes()),
            .. Attribute(types.Destination, to.Address.GetAddressBytes()),
        ];
        byte[] transport =
        [
            .. Attribute(ProtocolNumber, [protocol]),
            .. Attribute(SourcePort, [(byte)(from.Port >> 8), (byte)from.Port]),
            .. Attribute(DestinationPort, [(byte)(to.Port >> 8), (byte)to.Port]),
        ];
        return [.. Attribute(Addresses | Nested, addresses), .. Attribute(Transport | Nested, transport)];
    }

    /// <summary>The current entry with the same endpoints; null if there is none.</summary>
    /// <exception cref="IOException">The kernel refused.</exception>
    public ConntrackEntry? Reload() => Lookup(FamilyOf(Original.From.Address), Key);

    /// <summary>Deletes the entry, if it still exists.</summary>
    /// <exception cref="IOException">The kernel refused.</exception>
    public void Delete() =>
        Check(Request(ConntrackSocket.Delete, One, FamilyOf(Original.From.Address), Attribute(OriginalTuple | Nested, Key)));

    private static byte FamilyOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork ? Ip4 : Ip6;

    private static ConntrackEntry? Lookup(byte family, byte[] tuple)
    {
        ConntrackEntry? entry = null;
        Check(Request(Get, One, family, Attribute(OriginalTuple | Nested, tuple), found => entry = Parse(found, family)));
        return entry;
    }

    /// <summary>Reads the attributes of a ctnetlink message; null for other protocols and in TIME_WAIT.</summary>
    internal static ConntrackEntry? Parse(ReadOnlySpan<byte> attributes, byte family)
    {
        if (StreamState(attributes) == TimeWait)
            return null;
        ReadOnlySpan<byte> original = Find(attributes, OriginalTuple);
        if (
            Find(Find(original, Transport), ProtocolNumber)
            is not [((byte)TransportProtocol.Tcp or (byte)TransportProtocol.Udp) and var protocol]
        )
            return null;
        return new ConntrackEntry(
            (TransportProtocol)protocol,
            EndPoints(original, family),
            EndPoints(Find(attributes, ReplyTuple), family),
            TrackedFlow.IsOpen(StreamState(attributes)),
            original.ToArray()
        )
        {
            Started = Find(Find(attributes, Timestamps), Start) is { Length: sizeof(long) } nanoseconds
                ? DateTimeOffset.UnixEpoch.AddTicks(
                    BinaryPrimitives.ReadInt64BigEndian(nanoseconds) / TimeSpan.NanosecondsPerTick
                )
                : null,
        };
    }

    private static (IPEndPoint, IPEndPoint) EndPoints(ReadOnlySpan<byte> tuple, byte family) =>
        family == Ip4
            ? (EndPoint(tuple, address: 1, SourcePort), EndPoint(tuple, address: 2, DestinationPort))
            : (EndPoint(tuple, address: 3, SourcePort), EndPoint(tuple, address: 4, DestinationPort));

    private static IPEndPoint EndPoint(ReadOnlySpan<byte> tuple, ushort address, ushort port) =>
        new(
            new IPAddress(Find(Find(tuple, Addresses), address)),
            BinaryPrimitives.ReadUInt16BigEndian(Find(Find(tuple, Transport), port))
        );
}
