using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using static VersionManager.Kernel.Netlink.FlowDump;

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

    /// <summary>The flows that an address originated or responds to.</summary>
    public static IReadOnlyList<ConntrackEntry> Of(IPAddress address)
    {
        List<ConntrackEntry> entries = [];
        byte family = FamilyOf(address);
        Read(
            family,
            attributes =>
            {
                if (
                    Parse(attributes, family) is { } entry
                    && (entry.Original.From.Address.Equals(address) || entry.Reply.From.Address.Equals(address))
                )
                    entries.Add(entry);
            }
        );
        return entries;
    }

    /// <summary>Deletes the entry, if it still exists.</summary>
    public void Delete() => Conntrack.Forget(FamilyOf(Original.From.Address), Key);

    private static byte FamilyOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork ? Ip4 : Ip6;

    private static ConntrackEntry? Parse(ReadOnlySpan<byte> attributes, byte family)
    {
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
        );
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
