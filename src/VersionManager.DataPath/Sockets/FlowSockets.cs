using System.ComponentModel;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Sockets;

/// <summary>Makes the sockets of the data path: non-blocking descriptors with the options that each leg needs.</summary>
internal static unsafe class FlowSockets
{
    private const int Backlog = 4096;
    private const int DatagramBuffer = 4 << 20;

    // Of a connection without messages, to a guest or a peer: the kernel asks after half of this time, and then six times.
    private static readonly TimeSpan UsualSilence = TimeSpan.FromMinutes(2);

    /// <summary>A listening socket; several may share the address, one for each loop.</summary>
    /// <param name="address">Local address, host byte order.</param>
    /// <param name="port">Local port.</param>
    /// <param name="transparent">Whether it accepts connections to foreign addresses (TPROXY).</param>
    /// <param name="silence">How long the other side of an idle connection may be silent.</param>
    public static int Listen(uint address, int port, bool transparent, TimeSpan silence)
    {
        int descriptor = Open(SOCK_STREAM);
        try
        {
            Set(descriptor, SOL_SOCKET, SO_REUSEADDR, 1);
            Set(descriptor, SOL_SOCKET, SO_REUSEPORT, 1);
            // Accepted sockets inherit all following options.
            Tune(descriptor, silence);
            if (transparent)
            {
                MakeTransparent(descriptor);
                Set(descriptor, SOL_SOCKET, SO_MARK, PacketMarks.Proxy);
            }

            Bind(descriptor, address, port);
            return LibC.Listen(descriptor, Backlog) == 0 ? MovedUp(descriptor) : throw Failed("listen", address, port);
        }
        catch
        {
            LibC.Close(descriptor);
            throw;
        }
    }

    // When a process is killed, the kernel closes the highest descriptors first, and takes a while where there are many. A peer
    // that connects meanwhile must be refused, so that it tries again, and not be accepted and then reset.
    private static int MovedUp(int listener)
    {
        const int least = 16_384;
        int higher = DescriptorCalls.Duplicate(listener, least);
        if (higher < 0)
            return listener;
        LibC.Close(listener);
        return higher;
    }

    /// <summary>A listening socket at every IPv6 address of the node, and at no IPv4 address; -1 when it cannot be
    /// made.</summary>
    public static int ListenOverIp6(int port, TimeSpan silence, out int error)
    {
        int descriptor = LibC.Socket(AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (descriptor >= 0)
        {
            Tune(descriptor, silence);
            SocketAddress6 local = new(port);
            if (
                TrySet(descriptor, SOL_IPV6, IPV6_V6ONLY, 1)
                && TrySet(descriptor, SOL_SOCKET, SO_REUSEADDR, 1)
                && LibC.Bind(descriptor, (SocketAddress4*)&local, SocketAddress6.Size) == 0
                && LibC.Listen(descriptor, Backlog) == 0
            )
            {
                error = 0;
                return descriptor;
            }
        }

        error = LibC.Error;
        if (descriptor >= 0)
            LibC.Close(descriptor);
        return -1;
    }

    /// <summary>Makes the kernel refuse a listener's clients unless they come through <c>lo</c>, or undoes that.</summary>
    public static bool TryRestrictToLoopback(int descriptor, bool isRestricted)
    {
        const int bindToInterfaceIndex = 62,
            loopback = 1;
        return TrySet(descriptor, SOL_SOCKET, bindToInterfaceIndex, isRestricted ? loopback : 0);
    }

    /// <summary>A stream socket to a peer; -1 when there are no descriptors left.</summary>
    public static int StreamTo(uint address, int port, TimeSpan silence, out int error) =>
        Start(LibC.Socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), address, port, silence, out error);

    /// <summary>Whether an accepted IPv6 connection was made to <c>::1</c>.</summary>
    public static bool IsAtIp6Loopback(int descriptor)
    {
        SocketAddress6 local = default;
        uint length = SocketAddress6.Size;
        return LibC.GetSocketName(descriptor, (SocketAddress4*)&local, &length) == 0 && local.IsLoopback;
    }

    /// <summary>
    /// A stream socket to a guest, from a foreign source. It takes another port when that one is in use: the guest then sees at
    /// least the right address.
    /// </summary>
    public static int StreamFrom(uint source, int sourcePort, uint address, int port, out int error)
    {
        int descriptor = BoundTo(source, sourcePort);
        if (descriptor >= 0)
        {
            int started = Start(descriptor, address, port, UsualSilence, out error);
            if (started >= 0 || (error != EADDRINUSE && error != EADDRNOTAVAIL))
                return started;
        }

        return Start(BoundTo(source, 0), address, port, UsualSilence, out error);
    }

    /// <summary>The socket that receives guests' datagrams to any address.</summary>
    public static int InterceptDatagrams(uint address, int port)
    {
        int descriptor = Open(SOCK_DGRAM);
        try
        {
            Set(descriptor, SOL_SOCKET, SO_REUSEADDR, 1);
            MakeTransparent(descriptor);
            Set(descriptor, SOL_IP, IP_RECVORIGDSTADDR, 1);
            EnlargeBuffers(descriptor);
            Bind(descriptor, address, port);
            return descriptor;
        }
        catch
        {
            LibC.Close(descriptor);
            throw;
        }
    }

    /// <summary>The overlay's datagram socket. Without a port, it is not bound.</summary>
    public static int OverlayDatagrams(uint address, int? port)
    {
        int descriptor = Open(SOCK_DGRAM);
        try
        {
            // Large datagrams are fragmented on the wire rather than refused here.
            Set(descriptor, SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT);
            // Datagrams that a peer sent in one piece (UDP_SEGMENT) arrive in one piece; with a kernel older than 5.0, one by
            // one.
            TrySet(descriptor, IPPROTO_UDP, LibC.UdpCoalesce, 1);
            EnlargeBuffers(descriptor);
            if (port is not null)
                Bind(descriptor, address, port.Value);
            return descriptor;
        }
        catch
        {
            LibC.Close(descriptor);
            throw;
        }
    }

    /// <summary>A datagram socket that is bound to a foreign address and port and not connected, as a peer of any guest; -1 when
    /// it cannot be made.</summary>
    public static int DatagramsFrom(uint source, int sourcePort, bool reportErrors)
    {
        int descriptor = LibC.Socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (descriptor < 0)
            return -1;
        SocketAddress4 local = new(source, sourcePort);
        if (
            !TrySet(descriptor, SOL_SOCKET, SO_REUSEADDR, 1)
            || !TrySet(descriptor, SOL_IP, IP_TRANSPARENT, 1)
            || !TrySet(descriptor, SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT)
            || (
                reportErrors
                && (!TrySet(descriptor, SOL_IP, IP_RECVERR, 1) || !TrySet(descriptor, SOL_SOCKET, SO_MARK, PacketMarks.Proxy))
            )
            || LibC.Bind(descriptor, &local, SocketAddress4.Size) != 0
        )
        {
            LibC.Close(descriptor);
            return -1;
        }

        EnlargeBuffers(descriptor);
        return descriptor;
    }

    /// <summary>A raw socket that sends whole IP packets to guests.</summary>
    public static int RawPackets()
    {
        int descriptor = LibC.Socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW);
        if (descriptor < 0)
            throw new Win32Exception(LibC.Error, "A raw socket cannot be opened; the daemon needs CAP_NET_RAW.");
        Set(descriptor, SOL_IP, IP_HDRINCL, 1);
        Set(descriptor, SOL_SOCKET, SO_MARK, PacketMarks.Proxy);
        return descriptor;
    }

    /// <summary>
    /// Whether the other side acknowledges nothing any more: neither data, nor questions whether it has room again.
    /// TCP_USER_TIMEOUT would end streams of live peers too, whose application does not read for so long.
    /// </summary>
    public static bool IsSilent(int descriptor, TimeSpan silence)
    {
        // Of struct tcp_info in linux/tcp.h: retransmissions and unanswered questions are bytes 2 and 3; the milliseconds since
        // the last acknowledgement begin at byte 56. That may have been long before the other side was asked for another one.
        const int length = 60,
            questions = 3;
        byte* info = stackalloc byte[length];
        uint given = length;
        return LibC.GetOption(descriptor, SOL_TCP, TCP_INFO, info, &given) == 0
            && given == length
            && info[2] + info[3] >= questions
            && *(uint*)(info + 56) >= 1.5 * silence.TotalMilliseconds;
    }

    /// <summary>Sets the options of every stream of the data path: small messages leave at once, and the end of a silent host is
    /// noticed.</summary>
    private static void Tune(int descriptor, TimeSpan silence)
    {
        const int questions = 6;
        int idle = Math.Max(1, (int)silence.TotalSeconds / 2);
        TrySet(descriptor, SOL_TCP, TCP_NODELAY, 1);
        TrySet(descriptor, SOL_TCP, TCP_KEEPIDLE, idle);
        TrySet(descriptor, SOL_TCP, TCP_KEEPINTVL, Math.Max(1, idle / questions));
        TrySet(descriptor, SOL_TCP, TCP_KEEPCNT, questions);
        TrySet(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
    }

    /// <summary>Closes a stream so that its other end sees a reset.</summary>
    public static void Reset(int descriptor)
    {
        Linger linger = new() { OnOff = 1 };
        LibC.SetOption(descriptor, SOL_SOCKET, SO_LINGER, &linger, (uint)sizeof(Linger));
        LibC.Close(descriptor);
    }

    /// <summary>The pending error of a socket, cleared by asking; 0 if none.</summary>
    public static int TakeError(int descriptor)
    {
        int error = 0;
        uint length = sizeof(int);
        return LibC.GetOption(descriptor, SOL_SOCKET, SO_ERROR, &error, &length) == 0 ? error : LibC.Error;
    }

    /// <summary>Bytes of a stream that its other end has not acknowledged (RFC 9293, section 3.4).</summary>
    public static int Unacknowledged(int descriptor)
    {
        int count = 0;
        return LibC.Control(descriptor, TIOCOUTQ, &count) == 0 ? count : 0;
    }

    private static int BoundTo(uint source, int sourcePort)
    {
        int descriptor = LibC.Socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (descriptor < 0)
            return -1;
        SocketAddress4 local = new(source, sourcePort);
        bool bound =
            TrySet(descriptor, SOL_IP, IP_TRANSPARENT, 1)
            && TrySet(descriptor, SOL_SOCKET, SO_MARK, PacketMarks.Proxy)
            && TrySet(descriptor, SOL_SOCKET, SO_REUSEADDR, 1)
            && (sourcePort != 0 || TrySet(descriptor, SOL_IP, IP_BIND_ADDRESS_NO_PORT, 1))
            && LibC.Bind(descriptor, &local, SocketAddress4.Size) == 0;
        if (bound)
            return descriptor;
        int error = LibC.Error;
        LibC.Close(descriptor);
        System.Runtime.InteropServices.Marshal.SetLastPInvokeError(error);
        return -1;
    }

    private static int Start(int descriptor, uint address, int port, TimeSpan silence, out int error)
    {
        error = 0;
        if (descriptor < 0)
        {
            error = LibC.Error;
            return -1;
        }

        Tune(descriptor, silence);
        SocketAddress4 remote = new(address, port);
        if (LibC.Connect(descriptor, &remote, SocketAddress4.Size) == 0 || LibC.Error == EINPROGRESS)
            return descriptor;
        error = LibC.Error;
        LibC.Close(descriptor);
        return -1;
    }

    private static int Open(int type)
    {
        int descriptor = LibC.Socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        return descriptor >= 0 ? descriptor : throw new Win32Exception(LibC.Error, "A socket cannot be opened.");
    }

    private static void MakeTransparent(int descriptor)
    {
        if (!TrySet(descriptor, SOL_IP, IP_TRANSPARENT, 1))
            throw new Win32Exception(LibC.Error, "IP_TRANSPARENT is refused; the daemon needs CAP_NET_ADMIN.");
    }

    private static void EnlargeBuffers(int descriptor)
    {
        TrySet(descriptor, SOL_SOCKET, SO_RCVBUFFORCE, DatagramBuffer);
        TrySet(descriptor, SOL_SOCKET, SO_SNDBUFFORCE, DatagramBuffer);
    }

    private static void Bind(int descriptor, uint address, int port)
    {
        SocketAddress4 local = new(address, port);
        if (LibC.Bind(descriptor, &local, SocketAddress4.Size) != 0)
            throw Failed("bind to", address, port);
    }

    private static Win32Exception Failed(string what, uint address, int port)
    {
        int error = LibC.Error;
        return new Win32Exception(
            error,
            $"Cannot {what} {Ipv4.ToText(address)}:{port}: {new Win32Exception(error).Message}. Is another daemon running?"
        );
    }

    private static bool TrySet(int descriptor, int level, int name, int value) =>
        LibC.SetOption(descriptor, level, name, &value, sizeof(int)) == 0;

    private static void Set(int descriptor, int level, int name, int value)
    {
        if (!TrySet(descriptor, level, name, value))
            throw new Win32Exception(LibC.Error, $"Socket option {level}/{name} is refused.");
    }
}
