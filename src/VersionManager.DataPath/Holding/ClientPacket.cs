using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath.Routing.Udp;
using static System.Buffers.Binary.BinaryPrimitives;

namespace VersionManager.DataPath.Holding;

/// <summary>A client's TCP segment or UDP datagram, in a whole IPv4 or IPv6 packet.</summary>
internal sealed class ClientPacket
{
    private const int Ip6Header = 40,
        // With any headers, this fits the smallest MTU of IPv6.
        FragmentLength = 1200;

    private readonly byte[] _bytes;

    private ClientPacket(byte[] bytes) => _bytes = bytes;

    /// <summary>Whether it is an IPv4 packet.</summary>
    public bool IsIp4 => _bytes[0] >> 4 == 4;

    /// <summary>The destination port.</summary>
    public ManagedPort Port => new(Protocol, ReadUInt16BigEndian(Transport[2..]));

    /// <summary>The protocol and endpoints.</summary>
    public ClientFlow Flow =>
        new(
            Protocol,
            new IPEndPoint(new IPAddress(Addresses[..(Addresses.Length / 2)]), ReadUInt16BigEndian(Transport)),
            new IPEndPoint(new IPAddress(Addresses[(Addresses.Length / 2)..]), ReadUInt16BigEndian(Transport[2..]))
        );

    private TransportProtocol Protocol => (TransportProtocol)_bytes[IsIp4 ? 9 : 6];
    private int HeaderLength => IsIp4 ? (_bytes[0] & 0xf) * 4 : Ip6Header;
    private ReadOnlySpan<byte> Addresses => IsIp4 ? _bytes.AsSpan(12..20) : _bytes.AsSpan(8..40);
    private ReadOnlySpan<byte> Transport => _bytes.AsSpan(HeaderLength);
    private int ChecksumAt => Protocol == TransportProtocol.Tcp ? 16 : 6;

    /// <summary>Parses a packet; null if it is truncated, or has another protocol or IPv6 extension headers.</summary>
    public static ClientPacket? Parse(byte[] bytes)
    {
        if (bytes.Length < IpPacket.HeaderLength || bytes[0] >> 4 is not (4 or 6))
            return null;
        var packet = new ClientPacket(bytes);
        int length = packet.IsIp4 ? ReadUInt16BigEndian(bytes.AsSpan(2)) : Ip6Header + ReadUInt16BigEndian(bytes.AsSpan(4));
        bool isWhole = length == bytes.Length && length >= packet.HeaderLength + packet.ChecksumAt + sizeof(ushort);
        return
            isWhole
            && packet is { HeaderLength: >= IpPacket.HeaderLength, Protocol: TransportProtocol.Tcp or TransportProtocol.Udp }
            ? packet
            : null;
    }

    /// <summary>The packet as it can be sent again: with a checksum, which virtual links leave out, and in fragments if it is
    /// long. Connection tracking reassembles them.</summary>
    public IEnumerable<byte[]> ToWire()
    {
        byte[] content = Transport.ToArray();
        content.AsSpan(ChecksumAt, sizeof(ushort)).Clear();
        // The last zero pads an odd length.
        ushort sum = IpPacket.Checksum([
            .. Addresses,
            0,
            (byte)Protocol,
            (byte)(content.Length >> 8),
            (byte)content.Length,
            .. content,
            0,
        ]);
        WriteUInt16BigEndian(content.AsSpan(ChecksumAt), sum == 0 ? ushort.MaxValue : sum);
        if (content.Length <= FragmentLength)
            return
            [
                [.. _bytes.AsSpan(0, HeaderLength), .. content],
            ];
        ushort id = (ushort)Random.Shared.Next(1, ushort.MaxValue);
        byte[][] parts = [.. content.Chunk(FragmentLength)];
        return parts.Select((part, index) => Fragment(part, id, index * FragmentLength, isLast: index == parts.Length - 1));
    }

    // RFC 791, section 3.2, and RFC 8200, section 4.5.
    private byte[] Fragment(byte[] part, ushort id, int offset, bool isLast)
    {
        const byte fragmentHeader = 44;
        Span<byte> header = _bytes.AsSpan(0, HeaderLength).ToArray();
        if (IsIp4)
        {
            WriteUInt16BigEndian(header[2..], (ushort)(header.Length + part.Length));
            WriteUInt16BigEndian(header[4..], id);
            WriteUInt16BigEndian(header[6..], (ushort)(offset / 8 | (isLast ? 0 : 0x2000)));
            header[10..12].Clear();
            WriteUInt16BigEndian(header[10..], IpPacket.Checksum(header));
            return [.. header, .. part];
        }
        Span<byte> extension = [(byte)Protocol, 0, 0, 0, 0, 0, 0, 0];
        WriteUInt16BigEndian(extension[2..], (ushort)(offset | (isLast ? 0 : 1)));
        WriteUInt32BigEndian(extension[4..], id);
        WriteUInt16BigEndian(header[4..], (ushort)(extension.Length + part.Length));
        header[6] = fragmentHeader;
        return [.. header, .. extension, .. part];
    }
}

/// <summary>The protocol and endpoints of a client's packets.</summary>
internal readonly record struct ClientFlow(TransportProtocol Protocol, IPEndPoint From, IPEndPoint To);
