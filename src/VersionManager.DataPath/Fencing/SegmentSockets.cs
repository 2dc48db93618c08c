using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Fencing;

/// <summary>Captures the TCP segments on a guest's link, and sends segments that bypass connection tracking.</summary>
internal sealed class SegmentSockets : IDisposable
{
    private const int CapturedBytes = 128,
        CaptureBuffer = 16 << 20,
        ForceReceiveBuffer = 33;

    private readonly Socket _capture = new(AddressFamily.Packet, SocketType.Dgram, ProtocolType.Unspecified);
    private readonly Dictionary<AddressFamily, Socket> _senders = [];

    /// <summary>Starts to capture on the interface with the given index.</summary>
    public void Capture(int link)
    {
        try
        {
            _capture.SetRawSocketOption(SocketConstants.LevelSocket, ForceReceiveBuffer, BitConverter.GetBytes(CaptureBuffer));
        }
        catch (SocketException)
        {
            // In a user namespace the host's limit applies.
            _capture.ReceiveBufferSize = CaptureBuffer;
        }
        _capture.Bind(new LinkEndPoint(link));
    }

    /// <summary>Takes the next captured packet; false if none arrives in time. The segment is null unless it is TCP.</summary>
    public bool TryReceive(TimeSpan timeout, out TcpSegment? segment)
    {
        Span<byte> packet = stackalloc byte[CapturedBytes];
        bool arrived = _capture.Poll(timeout, SelectMode.SelectRead);
        segment = arrived ? TcpSegment.Parse(packet[.._capture.Receive(packet)]) : null;
        return arrived;
    }

    /// <summary>Sends a segment. Like any packet, it may be lost.</summary>
    public void Send(TcpSegment segment)
    {
        AddressFamily family = segment.To.AddressFamily;
        if (!_senders.TryGetValue(family, out Socket? sender))
        {
            _senders[family] = sender = new Socket(family, SocketType.Raw, ProtocolType.Raw) { Blocking = false };
            sender.SetRawSocketOption(
                SocketConstants.LevelSocket,
                SocketConstants.Mark,
                BitConverter.GetBytes(PacketMarks.Proxy)
            );
        }
        try
        {
            sender.SendTo(segment.ToPacket(), new IPEndPoint(segment.To.Address, port: 0));
        }
        catch (SocketException)
        {
            // One unreachable client must not keep the others from being reset.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _capture.Dispose();
        foreach (Socket sender in _senders.Values)
            sender.Dispose();
    }

    /// <summary>A <c>sockaddr_ll</c> (packet(7)) for every protocol on one interface.</summary>
    private sealed class LinkEndPoint(int link) : EndPoint
    {
        public override AddressFamily AddressFamily => AddressFamily.Packet;

        public override EndPoint Create(SocketAddress socketAddress) => this;

        public override SocketAddress Serialize()
        {
            const ushort everyProtocol = 3;
            var address = new SocketAddress(AddressFamily.Packet, size: 20);
            BinaryPrimitives.WriteUInt16BigEndian(address.Buffer.Span[2..], everyProtocol);
            BinaryPrimitives.WriteInt32LittleEndian(address.Buffer.Span[4..], link);
            return address;
        }
    }
}
