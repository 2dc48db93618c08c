using System.Runtime.InteropServices;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Processes;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Sockets;

/// <summary>Listening sockets that several processes share, so that no connection is lost when one of them ends.</summary>
internal static unsafe class DescriptorCalls
{
    // pidfd_getfd. System calls since Linux 5.1 have one number on all architectures.
    private const int GetDescriptor = 438;
    private const int Backlog = 4096;

    /// <summary>A copy of another process's descriptor, closed on exec; -1 when that process has none, or it cannot be
    /// shared.</summary>
    public static int CopyOf(int process, int descriptor)
    {
        int owner = ProcessCalls.OpenProcess(process);
        if (owner < 0)
            return -1;
        int copy = (int)LibC.SystemCall(GetDescriptor, owner, descriptor, 0);
        int error = LibC.Error;
        _ = LibC.Close(owner);
        Marshal.SetLastPInvokeError(error);
        return copy;
    }

    /// <summary>Another number for a descriptor, at least <paramref name="least"/>, closed on exec.</summary>
    public static int Duplicate(int descriptor, int least) => LibC.FileControl(descriptor, F_DUPFD_CLOEXEC, least);

    /// <summary>Makes <paramref name="to"/> a number for the descriptor that stays open over exec; its old descriptor is
    /// closed.</summary>
    public static bool Place(int descriptor, int to) => LibC.DuplicateOver(descriptor, to) == to;

    /// <summary>A socket on every address of the node, listening for streams (over IPv6 too, where the node has that) or bound
    /// for datagrams; -1 and errno when it fails.</summary>
    public static int Open(bool stream, int port, out int error)
    {
        int descriptor = stream ? LibC.Socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
        bool overBoth = descriptor >= 0;
        if (!overBoth)
            descriptor = LibC.Socket(AF_INET, (stream ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0);
        error = Marshal.GetLastPInvokeError();
        if (descriptor < 0)
            return -1;
        int yes = 1,
            no = 0;
        if (overBoth)
            _ = LibC.SetOption(descriptor, SOL_IPV6, IPV6_V6ONLY, &no, sizeof(int));
        // Not SO_REUSEPORT: another process's port must be an error, and not be shared.
        if (stream)
            _ = LibC.SetOption(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(int));
        var address = new SocketAddress4(0, port);
        var both = new SocketAddress6(port);
        if (
            (
                overBoth
                    ? LibC.Bind(descriptor, (SocketAddress4*)&both, SocketAddress6.Size)
                    : LibC.Bind(descriptor, &address, SocketAddress4.Size)
            ) == 0
            && (!stream || LibC.Listen(descriptor, Backlog) == 0)
        )
            return descriptor;
        error = Marshal.GetLastPInvokeError();
        _ = LibC.Close(descriptor);
        return -1;
    }

    /// <summary>The local port of a socket; 0 when the descriptor is no socket of the internet protocols.</summary>
    public static int PortOf(int descriptor)
    {
        SocketAddress4 address = default;
        uint length = (uint)sizeof(SocketAddress4);
        return LibC.GetSocketName(descriptor, &address, &length) == 0 && address.HasPort ? address.Port : 0;
    }
}
