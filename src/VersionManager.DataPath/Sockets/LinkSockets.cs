using System.Buffers.Binary;
using System.Runtime.InteropServices;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Networking;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Sockets;

/// <summary>Makes the sockets for datagrams to groups (multicast and broadcast), which the kernel does not route between a
/// guest's link and the uplink.</summary>
internal static unsafe class LinkSockets
{
    // Network byte order. Only what listens to every protocol hears a packet before the link's rules.
    private const ushort InternetProtocol = 0x0008,
        EveryProtocol = 0x0300;

    // Classic BPF (linux/filter.h). Takes UDP in one piece whose link-layer destination is a group or everybody; this also leaves
    // out what the node sends to the guest.
    private static readonly FilterInstruction[] s_toGroups =
    [
        new(FilterCode.LoadWord, 0xFFFFF000), // the protocol
        new(FilterCode.JumpIfEqual, 0x0800, ifFalse: 8), // IPv4
        new(FilterCode.LoadWord, 0xFFFFF004), // the kind of destination: ...
        new(FilterCode.JumpIfEqual, 1, ifTrue: 1), // ... everybody
        new(FilterCode.JumpIfEqual, 2, ifFalse: 5), // ... or a group
        new(FilterCode.LoadByte, 9), // the protocol
        new(FilterCode.JumpIfEqual, 17, ifFalse: 3), // UDP
        new(FilterCode.LoadHalfWord, 6), // the place in a datagram of several pieces
        new(FilterCode.JumpIfAnyBit, 0x3FFF, ifTrue: 1), // none
        new(FilterCode.Return, 0x40000),
        new(FilterCode.Return, 0),
    ];

    /// <summary>A socket that receives the datagrams that the guest behind a link sends to groups, as IP packets, and sends such
    /// packets to it; -1 when it cannot be made.</summary>
    public static int AtGuest(int link)
    {
        // Without a protocol it receives nothing until it is bound.
        int descriptor = LibC.Socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (descriptor < 0)
            return -1;
        uint mark = PacketMarks.Proxy;
        LinkAddress at = new(EveryProtocol, link, destination: 0);
        fixed (FilterInstruction* instructions = s_toGroups)
        {
            FilterProgram filter = new((ushort)s_toGroups.Length, instructions);
            if (
                LibC.SetOption(descriptor, SOL_SOCKET, SO_MARK, &mark, sizeof(uint)) == 0
                && LibC.SetOption(descriptor, SOL_SOCKET, SO_ATTACH_FILTER, &filter, (uint)sizeof(FilterProgram)) == 0
                && LibC.Bind(descriptor, (SocketAddress4*)&at, LinkAddress.Size) == 0
            )
                return descriptor;
        }

        LibC.Close(descriptor);
        return -1;
    }

    /// <summary>Sends an IP packet to the guest behind a link.</summary>
    /// <param name="descriptor">The link's socket.</param>
    /// <param name="link">The link's number.</param>
    /// <param name="group">The packet's destination, host byte order.</param>
    /// <param name="packet">The packet.</param>
    /// <param name="length">Its length in bytes.</param>
    public static bool Send(int descriptor, int link, uint group, byte* packet, int length)
    {
        LinkAddress to = new(InternetProtocol, link, group);
        int flags = MSG_DONTWAIT | MSG_NOSIGNAL;
        return LibC.SendTo(descriptor, packet, (nuint)length, flags, (SocketAddress4*)&to, LinkAddress.Size) == length;
    }

    /// <summary>A socket that receives what other nodes send to a group; -1 when it cannot be made.</summary>
    /// <param name="group">The group, host byte order.</param>
    /// <param name="port">The port.</param>
    /// <param name="uplink">The number of the interface that leads to the nodes.</param>
    /// <param name="sender">The socket that sends to the group.</param>
    public static int JoinGroup(uint group, int port, int uplink, int sender)
    {
        int descriptor = LibC.Socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (descriptor < 0)
            return -1;
        int off = 0,
            lifetime = 1;
        SocketAddress4 local = new(group, port);
        Membership membership = new() { Group = BinaryPrimitives.ReverseEndianness(group), Link = uplink };
        if (
            LibC.SetOption(sender, SOL_IP, IP_MULTICAST_IF, &membership, (uint)sizeof(Membership)) == 0
            && LibC.SetOption(sender, SOL_IP, IP_MULTICAST_TTL, &lifetime, sizeof(int)) == 0
            && LibC.SetOption(sender, SOL_IP, IP_MULTICAST_LOOP, &off, sizeof(int)) == 0
            && LibC.SetOption(descriptor, SOL_IP, IP_MULTICAST_ALL, &off, sizeof(int)) == 0
            && LibC.SetOption(descriptor, SOL_IP, IP_ADD_MEMBERSHIP, &membership, (uint)sizeof(Membership)) == 0
            && LibC.Bind(descriptor, &local, SocketAddress4.Size) == 0
        )
            return descriptor;
        LibC.Close(descriptor);
        return -1;
    }

    /// <summary>struct ip_mreqn.</summary>
    private struct Membership
    {
        public uint Group;
        public uint Address;
        public int Link;
    }

    /// <summary>struct sockaddr_ll, with the hardware address of a group (RFC 1112, section 6.4) or of everybody.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly struct LinkAddress(ushort protocol, int link, uint destination)
    {
        public const int Size = 20;

        private const uint FirstGroup = 0xE0000000,
            LastGroup = 0xEFFFFFFF;

        private readonly ushort _family = (ushort)AF_PACKET;
        private readonly ushort _protocol = protocol;
        private readonly int _link = link;
        private readonly ushort _hardware = 0;
        private readonly byte _kind = 0,
            _length = 6;
        private readonly ulong _address = Hardware(destination);

        private static ulong Hardware(uint destination) =>
            destination is >= FirstGroup and <= LastGroup
                ? BinaryPrimitives.ReverseEndianness((0x01005E000000 | ((ulong)destination & 0x7FFFFF)) << 16)
                : 0xFFFFFFFFFFFF;
    }
}
