using System.Buffers.Binary;
using System.ComponentModel;
using VersionManager.Kernel.Events;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;
using static VersionManager.Kernel.Netlink.NetlinkRequest;

namespace VersionManager.Kernel.Netlink;

/// <summary>Receives the packets that rules of the network namespace log to a group (<c>log group</c>,
/// <c>linux/netfilter/nfnetlink_log.h</c>).</summary>
public sealed unsafe class LoggedPackets : IDisposable
{
    private readonly EventLoop _loop;
    private readonly Group _group;

    /// <summary>Starts to listen, in the network namespace of the calling thread.</summary>
    /// <param name="group">The group's number.</param>
    /// <param name="logged">Gets each packet.</param>
    /// <param name="failed">Receives each defect; a defect costs one packet's report.</param>
    /// <exception cref="Win32Exception">The kernel has no such log, or refuses.</exception>
    public LoggedPackets(ushort group, Action<LoggedPacket> logged, Action<Exception> failed)
    {
        _group = new Group(group, logged);
        _loop = new EventLoop("logged packets", failed);
        _loop.Watch(_group, EPOLLIN);
        _loop.Start();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _loop.StopAsync(() => _loop.Unwatch(_group)).GetAwaiter().GetResult();
        _loop.Dispose();
        _ = LibC.Close(_group.Descriptor);
    }

    private sealed class Group : PollTarget
    {
        private const int HeaderLength = 16,
            BufferSize = 128 * 1024;
        private const ushort Configure = (4 << 8) | 1,
            Packet = 4 << 8;

        private readonly Action<LoggedPacket> _logged;
        private readonly byte[] _buffer = new byte[BufferSize];

        public Group(ushort group, Action<LoggedPacket> logged)
        {
            const ushort command = 1,
                mode = 2,
                threshold = 5;
            const byte bind = 1,
                copyPacket = 2;
            _logged = logged;
            Descriptor = LibC.Socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, Netfilter);
            // Room for a burst of connections. In a user namespace this fails, and the default size applies.
            int size = 8 << 20;
            _ = LibC.SetOption(Descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(int));
            // Each packet is told of at once, and not with the next ones.
            byte[] settings =
            [
                .. new byte[] { 0, 0, (byte)(group >> 8), (byte)group },
                .. Attribute(command, [bind]),
                .. Attribute(mode, [0, 0, 0xff, 0xff, copyPacket, 0]),
                .. Attribute(threshold, [0, 0, 0, 1]),
            ];
            if (SendOn(Descriptor, Configure, settings) is not 0 and var error)
                throw new Win32Exception(error, "The kernel does not report logged packets.");
        }

        internal override void Ready(int events)
        {
            nint length;
            fixed (byte* buffer = _buffer)
                while ((length = LibC.Receive(Descriptor, buffer, BufferSize, 0)) > 0)
                    Take(_buffer.AsSpan(0, (int)length));
        }

        private void Take(ReadOnlySpan<byte> messages)
        {
            const int familyLength = 4;
            while (messages.Length >= HeaderLength + familyLength)
            {
                int length = BinaryPrimitives.ReadInt32LittleEndian(messages);
                if (length < HeaderLength + familyLength || length > messages.Length)
                    return;
                if (BinaryPrimitives.ReadUInt16LittleEndian(messages[4..]) == Packet)
                    _logged(LoggedPacket.Of(messages[(HeaderLength + familyLength)..length]));
                messages = messages[Math.Min(messages.Length, (length + 3) / 4 * 4)..];
            }
        }
    }
}
