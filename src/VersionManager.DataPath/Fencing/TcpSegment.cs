using System.Net;
using System.Net.Sockets;
using static System.Buffers.Binary.BinaryPrimitives;

namespace VersionManager.DataPath.Fencing;

/// <summary>The headers of a TCP segment (RFC 9293) in an IPv4 or IPv6 packet.</summary>
internal sealed record TcpSegment(IPEndPoint From, IPEndPoint To, byte Flags, uint Sequence, uint Acknowledgment = 0)
{
    /// <summary>The control bits.</summary>
    public const byte Fin = 0x01,
        Syn = 0x02,
        Reset = 0x04,
        Ack = 0x10;

    private const byte Tcp = 6,
        HopLimit = 255;
    private const int Ip4Header = 20,
        Ip6Header = 40,
        TcpHeader = 20;

    /// <summary>How many sequence numbers a parsed segment occupies.</summary>
    public uint Length { get; private init; }

    /// <summary>Whether a parsed segment starts with an HTTP/2 PING or WINDOW_UPDATE frame (RFC 9113).</summary>
    public bool IsHttp2Control { get; private init; }

    /// <summary>Parses the start of an IP packet; null unless it has a whole TCP header.</summary>
    public static TcpSegment? Parse(ReadOnlySpan<byte> packet)
    {
        if (packet.Length < Ip4Header + TcpHeader)
            return null;
        bool isIp4 = packet[0] >> 4 == 4;
        bool isTcp = isIp4
            ? packet[9] == Tcp && (ReadUInt16BigEndian(packet[6..]) & 0x1fff) == 0
            : packet[0] >> 4 == 6 && packet[6] == Tcp;
        int header = isIp4 ? (packet[0] & 0xf) * 4 : Ip6Header;
        if (!isTcp || packet.Length < header + TcpHeader)
            return null;
        ReadOnlySpan<byte> tcp = packet[header..];
        int payload = (isIp4 ? ReadUInt16BigEndian(packet[2..]) - header : ReadUInt16BigEndian(packet[4..])) - (tcp[12] >> 4) * 4;
        return new TcpSegment(
            new IPEndPoint(new IPAddress(isIp4 ? packet[12..16] : packet[8..24]), ReadUInt16BigEndian(tcp)),
            new IPEndPoint(new IPAddress(isIp4 ? packet[16..20] : packet[24..40]), ReadUInt16BigEndian(tcp[2..])),
            Flags: tcp[13],
            ReadUInt32BigEndian(tcp[4..]),
            ReadUInt32BigEndian(tcp[8..])
        )
        {
            Length = (uint)(Math.Max(0, payload) + ((tcp[13] & (Syn | Fin)) == 0 ? 0 : 1)),
            IsHttp2Control = tcp[Math.Min(tcp.Length, (tcp[12] >> 4) * 4)..] is [0, 0, 8, 6, ..] or [0, 0, 4, 8, ..],
        };
    }

    /// <summary>The packet for a raw socket, without payload. The kernel adds the checksum of an IPv4 header.</summary>
    public byte[] ToPacket()
    {
        byte[] addresses = [.. From.Address.GetAddressBytes(), .. To.Address.GetAddressBytes()];
        Span<byte> tcp = new byte[TcpHeader];
        WriteUInt16BigEndian(tcp, (ushort)From.Port);
        WriteUInt16BigEndian(tcp[2..], (ushort)To.Port);
        WriteUInt32BigEndian(tcp[4..], Sequence);
        WriteUInt32BigEndian(tcp[8..], Acknowledgment);
        tcp[12] = TcpHeader / 4 << 4;
        tcp[13] = Flags;
        WriteUInt16BigEndian(tcp[16..], Routing.Udp.IpPacket.Checksum([.. addresses, 0, Tcp, 0, TcpHeader, .. tcp]));
        return To.AddressFamily == AddressFamily.InterNetwork
            ? [0x45, 0, 0, Ip4Header + TcpHeader, 0, 0, 0, 0, HopLimit, Tcp, 0, 0, .. addresses, .. tcp]
            : [0x60, 0, 0, 0, 0, TcpHeader, Tcp, HopLimit, .. addresses, .. tcp];
    }
}
