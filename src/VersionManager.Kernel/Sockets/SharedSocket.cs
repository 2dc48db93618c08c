using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Tmds.Linux;
using static Tmds.Linux.LibC;
using LibC = VersionManager.Kernel.Native.LibC;

namespace VersionManager.Kernel.Sockets;

/// <summary>A socket that other processes may have too. <see cref="Socket"/> would change its flags, which they share.</summary>
internal sealed unsafe class SharedSocket(int descriptor) : IDisposable
{
    /// <summary>The size of struct sockaddr_storage.</summary>
    public const int AddressSize = 128;

    private const int NamespaceCookie = 71;

    public int Descriptor { get; private set; } = descriptor;

    /// <summary>Null for an unnamed socket, and for other families than IP and Unix.</summary>
    public EndPoint? LocalName => ReadName(ofPeer: false);

    /// <inheritdoc cref="LocalName"/>
    public EndPoint? PeerName => ReadName(ofPeer: true);

    public bool IsListening => Get<int>(SOL_SOCKET, SO_ACCEPTCONN) != 0;

    public bool IsBlocking => (LibC.FileControl(Descriptor, F_GETFL, 0) & O_NONBLOCK) == 0;

    /// <summary>Identifies its network namespace; 0 before Linux 5.14.</summary>
    public ulong Network => Get<ulong>(SOL_SOCKET, NamespaceCookie);

    /// <summary>The same for all copies of the socket.</summary>
    public ulong Inode
    {
        get
        {
            stat status;
            return fstat(Descriptor, &status) == 0 ? (ulong)status.st_ino : 0;
        }
    }

    /// <summary>All zeros for another protocol.</summary>
    public TcpStatus Tcp => Get<TcpStatus>(IPPROTO_TCP, TCP_INFO);

    /// <summary>Takes ownership of a system call's result; null if that has failed.</summary>
    public static SharedSocket? Of(int descriptor) => descriptor < 0 ? null : new(descriptor);

    /// <summary>A stream socket that does not block; null if the kernel refuses.</summary>
    public static SharedSocket? Create(AddressFamily family)
    {
        int native = family switch
        {
            AddressFamily.Unix => AF_UNIX,
            AddressFamily.InterNetworkV6 => AF_INET6,
            _ => AF_INET,
        };
        return Of(LibC.Socket(native, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    }

    /// <summary>The value of an option; the default if the socket lacks it.</summary>
    public T Get<T>(int level, int name)
        where T : unmanaged
    {
        T value = default;
        uint length = (uint)sizeof(T);
        _ = LibC.GetOption(Descriptor, level, name, &value, &length);
        return value;
    }

    public void Set<T>(int level, int name, T value)
        where T : unmanaged => _ = LibC.SetOption(Descriptor, level, name, &value, (uint)sizeof(T));

    /// <summary>Whether data, a connection or an error arrives within the timeout.</summary>
    public bool IsReadable(int milliseconds = 0) => Poll(POLLIN, milliseconds);

    /// <summary>Whether the peer has closed or reset the connection. In TCP, a half-close looks the same.</summary>
    public bool HasPeerClosed() => Poll(LocalName is IPEndPoint ? POLLRDHUP : POLLHUP, milliseconds: 0);

    /// <summary>After a failure, <see cref="LibC.Error"/> has the cause.</summary>
    public bool TryBind(EndPoint name)
    {
        SocketAddress address = name.Serialize();
        fixed (byte* bytes = address.Buffer.Span)
            return LibC.Bind(Descriptor, (Native.SocketAddress4*)bytes, (uint)address.Size) == 0;
    }

    /// <summary>Listens with the longest queue that the host allows.</summary>
    public bool TryListen() => LibC.Listen(Descriptor, int.MaxValue) == 0;

    /// <summary>Starts to connect, and returns the error number; 0 for none so far.</summary>
    public int Connect(EndPoint name)
    {
        SocketAddress address = name.Serialize();
        fixed (byte* bytes = address.Buffer.Span)
        {
            if (LibC.Connect(Descriptor, (Native.SocketAddress4*)bytes, (uint)address.Size) == 0)
                return 0;
        }

        return LibC.Error == EINPROGRESS ? Get<int>(SOL_SOCKET, SO_ERROR) : LibC.Error;
    }

    /// <summary>The next connection; null for none.</summary>
    public AcceptedSocket? Accept()
    {
        byte* address = stackalloc byte[AddressSize];
        uint length = AddressSize;
        SharedSocket? socket = Of(LibC.Accept(Descriptor, (Native.SocketAddress4*)address, &length, SOCK_CLOEXEC));
        return socket is null ? null : new(socket, new Span<byte>(address, (int)length).ToArray());
    }

    /// <summary>Calls shutdown(2), which affects all copies.</summary>
    public void ShutDown(SocketShutdown how) => _ = LibC.Shutdown(Descriptor, (int)how);

    /// <summary>Closes the only copy with a reset, which leaves no socket in TIME_WAIT.</summary>
    public void Abort()
    {
        Set(SOL_SOCKET, SO_LINGER, new Native.Linger { OnOff = 1 });
        Dispose();
    }

    public void Dispose()
    {
        if (Descriptor >= 0)
            _ = LibC.Close(Descriptor);
        Descriptor = -1;
    }

    /// <summary>Reads a struct sockaddr. An IPv4 address that is mapped to IPv6 becomes a plain one.</summary>
    internal static EndPoint? NameOf(ReadOnlySpan<byte> address)
    {
        int family = BitConverter.ToUInt16(address);
        if (family == (int)AF_UNIX)
        {
            // Invalid bytes grow when they are decoded.
            string path = Encoding.UTF8.GetString(address[2..]).TrimEnd('\0');
            return Encoding.UTF8.GetByteCount(path) is > 0 and < 108 ? new UnixDomainSocketEndPoint(path) : null;
        }

        if (family != (int)AF_INET && family != (int)AF_INET6)
            return null;
        IPAddress host = family == (int)AF_INET ? new(address[4..8]) : new(address[8..24], BitConverter.ToUInt32(address[24..]));
        return new IPEndPoint(
            host.IsIPv4MappedToIPv6 ? host.MapToIPv4() : host,
            BinaryPrimitives.ReadUInt16BigEndian(address[2..])
        );
    }

    private bool Poll(short events, int milliseconds)
    {
        pollfd state = new() { fd = Descriptor, events = events };
        while (poll(&state, 1, milliseconds) < 0 && errno == EINTR)
        {
            // A signal arrived.
        }

        return state.revents != 0;
    }

    private EndPoint? ReadName(bool ofPeer)
    {
        byte* address = stackalloc byte[AddressSize];
        socklen_t length = AddressSize;
        int result = ofPeer
            ? getpeername(Descriptor, (sockaddr*)address, &length)
            : getsockname(Descriptor, (sockaddr*)address, &length);
        return result == 0 ? NameOf(new Span<byte>(address, (int)(uint)length)) : null;
    }
}

/// <summary>A new connection, and the struct sockaddr of its client.</summary>
internal sealed record AcceptedSocket(SharedSocket Socket, byte[] Address)
{
    public EndPoint? Client => SharedSocket.NameOf(Address);
}
