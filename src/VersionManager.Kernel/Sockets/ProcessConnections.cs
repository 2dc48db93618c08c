using System.Net;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Sockets;

/// <summary>Finds and shuts down the TCP and connected UDP sockets that other processes have to some IPv4 addresses.</summary>
/// <remarks>Methods throw <see cref="IOException"/> if a socket cannot be inspected.</remarks>
internal sealed class ProcessConnections(IReadOnlySet<IPAddress> peers)
{
    // SO_PEERNAME. Unlike getpeername(2), it also works while a socket is connecting.

    private readonly HashSet<ulong> _shutDown = [];

    /// <summary>Whether a process has such a socket that was not shut down here.</summary>
    public bool AnyOpen(int process) => Find(process).Any();

    /// <summary>The number of those sockets.</summary>
    public int Count(int process) => Find(process).Count();

    /// <summary>Shuts down those sockets of a process, and returns their number.</summary>
    public int ShutDown(int process)
    {
        int before = _shutDown.Count;
        foreach (SharedSocket socket in Find(process))
        {
            // It fails only if the connection is already closed.
            _ = LibC.Shutdown(socket.Descriptor, SHUT_RDWR);
            _shutDown.Add(socket.Inode);
        }
        return _shutDown.Count - before;
    }

    // Each descriptor is a copy that is valid until the next item.
    private IEnumerable<SharedSocket> Find(int process) =>
        from each in ProcessSockets.Of(process)
        where !_shutDown.Contains(each.Socket.Inode) && PeerOf(each.Socket.Descriptor) is { } peer && peers.Contains(peer)
        select each.Socket;

    private static unsafe IPAddress? PeerOf(int descriptor)
    {
        const int ip4Offset = 4,
            ip6Offset = 8;
        byte* address = stackalloc byte[(int)SocketAddress6.Size];
        // The kernel rejects a length that exceeds the family's address.
        uint length = SocketAddress4.Size;
        if (LibC.GetOption(descriptor, SOL_SOCKET, SO_PEERNAME, address, &length) != 0)
            return null;
        if (*(ushort*)address == (int)AF_INET)
            return new IPAddress(new ReadOnlySpan<byte>(address + ip4Offset, 4));
        length = SocketAddress6.Size;
        if (*(ushort*)address != (int)AF_INET6 || LibC.GetOption(descriptor, SOL_SOCKET, SO_PEERNAME, address, &length) != 0)
            return null;
        var peer = new IPAddress(new ReadOnlySpan<byte>(address + ip6Offset, 16));
        return peer.IsIPv4MappedToIPv6 ? peer.MapToIPv4() : peer;
    }
}
