using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Netlink;

/// <summary>Sends ctnetlink requests in the calling thread's network namespace.</summary>
/// <remarks>Sockets of the process's own namespace are reused. Closing a netfilter socket shortly after an nft transaction waits
/// for an RCU grace period, and blocks other transactions meanwhile.</remarks>
internal sealed unsafe class ConntrackSocket
{
    /// <summary>The message types.</summary>
    public const ushort Get = (1 << 8) | 1,
        Delete = (1 << 8) | 2;

    /// <summary>The flags of a request for one entry, and for all.</summary>
    public const ushort One = 0x005,
        All = 0x301;

    private const int HeaderLength = 16,
        ContentAt = HeaderLength + 4;
    private const ushort Result = 2,
        Done = 3;

    private static readonly string? s_ownNamespace = new FileInfo("/proc/self/ns/net").LinkTarget;
    private static readonly ConcurrentQueue<ConntrackSocket> s_idle = new();

    private readonly byte[] _buffer = new byte[64 * 1024];
    private readonly int _descriptor = LibC.Socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NetlinkRequest.Netfilter);

    /// <summary>Sends a request and passes each entry of the response to <paramref name="take"/>.</summary>
    /// <returns>0, or the error number. A missing entry is no error.</returns>
    public static int Request(ushort type, ushort flags, byte family, ReadOnlySpan<byte> attributes, FlowDump.Taker? take = null)
    {
        byte[] message = NetlinkRequest.Message(type, flags, [family, 0, 0, 0, .. attributes]);
        bool isReusable = new FileInfo("/proc/thread-self/ns/net").LinkTarget == s_ownNamespace;
        ConntrackSocket socket = isReusable && s_idle.TryDequeue(out ConntrackSocket? idle) ? idle : new ConntrackSocket();
        if (socket._descriptor < 0)
            return LibC.Error;
        int? error = null;
        try
        {
            error = socket.Exchange(message, take);
            return error.Value;
        }
        finally
        {
            if (isReusable && error == 0)
                s_idle.Enqueue(socket);
            else
                _ = LibC.Close(socket._descriptor);
        }
    }

    /// <summary>Throws unless a request succeeded.</summary>
    /// <exception cref="IOException"><paramref name="error"/> is not 0.</exception>
    public static void Check(int error)
    {
        if (error != 0)
            throw new IOException($"A connection tracking request failed: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    private int Exchange(byte[] message, FlowDump.Taker? take)
    {
        fixed (
            byte* request = message,
                buffer = _buffer
        )
        {
            if (LibC.Send(_descriptor, request, (nuint)message.Length, 0) < 0)
                return LibC.Error;
            while (LibC.Receive(_descriptor, buffer, (nuint)_buffer.Length, 0) is >= 0 and var length)
                if (Parse(_buffer.AsSpan(0, (int)length), take) is { } error)
                    return error == ENOENT ? 0 : error;
            return LibC.Error;
        }
    }

    /// <summary>Returns the request's error number, or null if more messages follow.</summary>
    private static int? Parse(ReadOnlySpan<byte> messages, FlowDump.Taker? take)
    {
        while (messages.Length >= ContentAt)
        {
            if (BinaryPrimitives.ReadUInt16LittleEndian(messages[4..]) is Result or Done)
                return -BinaryPrimitives.ReadInt32LittleEndian(messages[HeaderLength..]);
            int length = BinaryPrimitives.ReadInt32LittleEndian(messages);
            take?.Invoke(messages[ContentAt..length]);
            messages = messages[Math.Min(messages.Length, (length + 3) & ~3)..];
        }
        return null;
    }
}
