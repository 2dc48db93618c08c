using System.Buffers.Binary;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Sockets;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Events;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Networking;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Routing.Udp;

/// <summary>
/// Carries what guests send to groups, by multicast or broadcast, to the guests of their version on the other nodes of the
/// network. All daemons are members of one group, to which these datagrams go under a header.
/// </summary>
/// <param name="context">The objects that the loops share.</param>
/// <param name="cell">The number of the thread's counter cell.</param>
/// <param name="events">The thread's events.</param>
/// <param name="batch">The thread's buffers.</param>
/// <param name="sender">Sends in batches.</param>
/// <param name="remotes">The sockets of remotes, to which guests answer.</param>
/// <param name="overlay">The overlay's socket.</param>
internal sealed unsafe class GroupRouter(
    RouterContext context,
    int cell,
    EventLoop events,
    DatagramBatch batch,
    DatagramSender sender,
    RemoteSockets remotes,
    int overlay
)
{
    /// <summary>Bytes between the header and the guest's own: the address that the guest sent to.</summary>
    private const int AddressLength = 4;

    private static readonly uint s_nodes = Ipv4.ToUInt32(IPAddress.Parse(WellKnown.NodeGroup));

    private readonly Dictionary<uint, GroupSocket> _guests = [];

    /// <summary>Becomes a member of the nodes' group; returns the socket that receives what they send to it, or -1.</summary>
    public int Join() =>
        context.Options.AcceptsPeers && InterfaceCalls.Index(context.Options.Uplink) is { } uplink
            ? LinkSockets.JoinGroup(s_nodes, context.Options.OverlayPort, uplink, overlay)
            : -1;

    /// <summary>Listens at the links of the guests that there are now.</summary>
    public void Follow(RouteTable table)
    {
        foreach ((uint address, GroupSocket socket) in _guests.ToArray())
            if (table.GuestAt(address) is not { } guest || LinkOf(guest) != socket.Link)
                Close(address, socket);
        foreach (RouteGuest guest in table.Guests)
        {
            if (_guests.ContainsKey(guest.Address) || LinkOf(guest) is not { } link)
                continue;
            int descriptor = LinkSockets.AtGuest(link);
            if (descriptor < 0)
                continue;
            GroupSocket socket = new(this, batch, sender, guest.Address, link) { Descriptor = descriptor };
            if (events.Watch(socket, EPOLLIN))
                _guests.Add(guest.Address, socket);
            else
                LibC.Close(descriptor);
        }
    }

    /// <summary>Sends a guest's datagram to the nodes' group.</summary>
    /// <param name="address">The guest's private address.</param>
    /// <param name="packet">The IP packet. The bytes before it are free for a header.</param>
    /// <param name="length">Its length in bytes.</param>
    public void FromGuest(uint address, byte* packet, int length)
    {
        int udp = (*packet & 0xF) * sizeof(uint),
            data = udp + IpPacket.UdpHeaderLength;
        if (context.Table.GuestAt(address) is not { } guest || length < data)
            return;
        ReadOnlySpan<byte> ports = new(packet + udp, 2 * sizeof(ushort));
        DatagramHeader header = guest.Header(
            DatagramKind.Group,
            BinaryPrimitives.ReadUInt16BigEndian(ports),
            BinaryPrimitives.ReadUInt16BigEndian(ports[sizeof(ushort)..])
        );
        uint to = *(uint*)(packet + 16);
        byte* start = packet + data - AddressLength;
        *(uint*)start = to;
        start -= DatagramHeader.Length;
        header.TryWrite(new Span<byte>(start, DatagramHeader.Length));
        sender.Add(overlay, start, (int)(packet + length - start), s_nodes, context.Options.OverlayPort);
        VersionCounters.Cell counters = guest.Counters!.Of(cell);
        counters.DatagramsOut++;
        counters.BytesOut += length - data;
        counters.LastUse = events.Now;
    }

    /// <summary>Delivers a peer's datagram to the guest of its version.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="peer">The peer's address.</param>
    /// <param name="header">The datagram's header.</param>
    /// <param name="payload">What follows the header, which this overwrites.</param>
    /// <param name="length">Its length in bytes.</param>
    public void FromPeer(RouteGuest guest, uint peer, DatagramHeader header, byte* payload, int length)
    {
        if (length < AddressLength || !_guests.TryGetValue(guest.Address, out GroupSocket? socket))
            return;
        uint group = BinaryPrimitives.ReadUInt32BigEndian(new ReadOnlySpan<byte>(payload, AddressLength));
        length -= AddressLength;
        const int headers = IpPacket.HeaderLength + IpPacket.UdpHeaderLength;
        byte* packet = payload + AddressLength - headers;
        IpPacket.WriteDatagram(new Span<byte>(packet, headers), length, peer, header.SourcePort, group, header.DestinationPort);
        if (!LinkSockets.Send(socket.Descriptor, socket.Link, group, packet, headers + length))
        {
            context.Usage.Dropped(DropReason.SendFailed);
            return;
        }
        remotes.Of(peer, header.SourcePort)?.Meet(guest.Address);
        VersionCounters.Cell counters = guest.Counters!.Of(cell);
        counters.DatagramsIn++;
        counters.BytesIn += length;
        counters.LastUse = events.Now;
    }

    /// <summary>Closes all sockets.</summary>
    public void CloseAll()
    {
        foreach ((uint address, GroupSocket socket) in _guests.ToArray())
            Close(address, socket);
    }

    private int? LinkOf(RouteGuest guest) => InterfaceCalls.Index(context.Options.LinkOf(guest));

    private void Close(uint address, GroupSocket socket)
    {
        _guests.Remove(address);
        events.Unwatch(socket);
        LibC.Close(socket.Descriptor);
    }
}
