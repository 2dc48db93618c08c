using System.Net;
using VersionManager.Kernel.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.ProxyService.Listeners;

/// <summary>A connection that the host has accepted, as a guest's process had it a moment ago.</summary>
/// <param name="Process">That process.</param>
/// <param name="Number">Its descriptor there.</param>
/// <param name="Inode">Identifies the connection.</param>
/// <param name="Client">Null on a Unix socket.</param>
/// <param name="Tcp">Null on a Unix socket.</param>
/// <param name="HasUnread">Whether the server has yet to read some data.</param>
internal sealed record HostConnection(int Process, int Number, ulong Inode, IPAddress? Client, TcpStatus? Tcp, bool HasUnread)
{
    /// <summary>Acts on a copy of the socket; false if that process no longer has it.</summary>
    public bool TryUse(Action<SharedSocket> action)
    {
        using SharedSocket? copy = ProcessSockets.Copy(Process, Number);
        if (copy?.Inode != Inode)
            return false;
        action(copy);
        return true;
    }
}

/// <summary>Finds the host's connections among the descriptors of a guest's processes, without asking the guest.</summary>
internal sealed class GuestConnections(Func<IReadOnlyList<int>> processes, Func<SharedSocket, bool> isOfHost)
{
    // Processes that serve one client and cannot accept another. PostgreSQL's may have a thousand files each.
    private readonly Dictionary<int, HostConnection> _backends = [];

    /// <summary>The connections on which the server can still respond.</summary>
    /// <exception cref="IOException">A socket cannot be inspected.</exception>
    public List<HostConnection> Find()
    {
        const int mostListings = 4;
        Dictionary<ulong, HostConnection> found = [];
        HashSet<int> seen = [];
        // A server may fork, and close its own copy, before its descriptors are read.
        for (int listing = 0; listing < mostListings && processes().Where(seen.Add).ToArray() is [_, ..] added; listing++)
        {
            foreach (HostConnection connection in added.SelectMany(Of))
                found[connection.Inode] = connection;
        }

        return [.. found.Values.Where(connection => connection.Tcp?.CanSend != false)];
    }

    private static unsafe HostConnection Read(int process, int number, SharedSocket socket)
    {
        int unread = 0;
        _ = ioctl(socket.Descriptor, FIONREAD, &unread);
        TcpStatus? tcp = socket.LocalName is IPEndPoint ? socket.Tcp : null;
        return new(process, number, socket.Inode, (socket.PeerName as IPEndPoint)?.Address, tcp, unread > 0);
    }

    private List<HostConnection> Of(int process)
    {
        List<HostConnection> found = [];
        if (
            _backends.GetValueOrDefault(process) is { } known
            && known.TryUse(socket => found.Add(Read(process, known.Number, socket)))
        )
            return found;
        _backends.Remove(process);
        bool listens = false;
        foreach ((int number, SharedSocket socket) in ProcessSockets.Of(process))
        {
            if (socket.IsListening)
                listens = true;
            else if (isOfHost(socket))
                found.Add(Read(process, number, socket));
        }

        if (!listens && found is [var only])
            _backends[process] = only;
        return found;
    }
}
