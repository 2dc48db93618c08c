using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;

namespace VersionManager.DataPath.Routing.Ip6;

/// <summary>What guests sent to hosts before it was known whether these are nodes. It goes on as soon as that is known, so that
/// no flow waits for its program to try again.</summary>
/// <remarks>A socket that sends whole packets, opened in the calling thread's network namespace.</remarks>
internal sealed class FirstPackets : IDisposable
{
    /// <summary>Where a packet's addresses and its content begin (RFC 8200, section 3).</summary>
    public const int SourceAt = 8,
        DestinationAt = 24,
        ContentAt = 40;

    private const int RawPackets = 255,
        AddressLength = 16,
        MostOfAHost = 16,
        MostHosts = 256;

    private static readonly TimeSpan HoldTimeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<IPAddress, List<(byte[] Packet, long At)>> _held = [];
    private readonly Socket _socket = new(AddressFamily.InterNetworkV6, SocketType.Raw, (ProtocolType)RawPackets);

    /// <summary>Where a packet goes.</summary>
    public static IPAddress DestinationOf(byte[] packet) => new(packet.AsSpan(DestinationAt, AddressLength));

    /// <summary>Keeps a packet, unless there are too many.</summary>
    public void Hold(IPAddress to, byte[] packet)
    {
        lock (_held)
        {
            if (!_held.TryGetValue(to, out List<(byte[], long)>? packets) && _held.Count < MostHosts)
                _held[to] = packets = [];
            if (packets?.Count < MostOfAHost)
                packets.Add((packet, Environment.TickCount64));
        }
    }

    /// <summary>Sends what was kept for a host.</summary>
    public void Release(IPAddress to)
    {
        foreach ((byte[] packet, long at) in Take(to))
        {
            if (Environment.TickCount64 - at > HoldTimeout.TotalMilliseconds)
                continue;
            Complete(packet);
            try
            {
                _socket.SendTo(packet, new IPEndPoint(to, port: 0));
            }
            catch (SocketException)
            {
                // As any packet it may be lost; its program tries again.
            }
        }
    }

    /// <summary>Forgets what was kept for a host.</summary>
    public void Forget(IPAddress to) => Take(to);

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    private List<(byte[] Packet, long At)> Take(IPAddress to)
    {
        lock (_held)
            return _held.Remove(to, out List<(byte[], long)>? packets) ? packets : [];
    }

    /// <summary>Calculates a packet's checksum: between programs and links of one host the kernel leaves that out (RFC 8200,
    /// section 8.1).</summary>
    internal static void Complete(byte[] packet)
    {
        const int protocolAt = 6,
            ofStreams = ContentAt + 16,
            ofDatagrams = ContentAt + 6;
        byte protocol = packet[protocolAt];
        int at = protocol == (byte)TransportProtocol.Tcp ? ofStreams : ofDatagrams;
        if (protocol is not ((byte)TransportProtocol.Tcp or (byte)TransportProtocol.Udp) || packet.Length < at + 2)
            return;
        packet.AsSpan(at, 2).Clear();
        uint sum = protocol + (uint)(packet.Length - ContentAt);
        for (int i = SourceAt; i < packet.Length; i += 2)
            sum += i + 1 < packet.Length ? BinaryPrimitives.ReadUInt16BigEndian(packet.AsSpan(i)) : (uint)packet[i] << 8;
        while (sum > 0xffff)
            sum = (sum & 0xffff) + (sum >> 16);
        // A datagram without a checksum has 0.
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(at), sum == 0xffff ? (ushort)0xffff : (ushort)~sum);
    }
}
