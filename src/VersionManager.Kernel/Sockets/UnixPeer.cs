using System.Net.Sockets;
using System.Runtime.InteropServices;
using static Tmds.Linux.LibC;
using LibC = VersionManager.Kernel.Native.LibC;

namespace VersionManager.Kernel.Sockets;

/// <summary>The process that has connected to a Unix socket, and its rights at that moment.</summary>
internal sealed unsafe record UnixPeer(int Process, uint User, uint Group, uint[] Groups)
{
    private const int PeerCredentials = 17,
        PeerGroups = 59;

    private const nint Unchanged = -1;

    private static readonly (int SetGroups, int SetGroup, int SetUser) Calls =
        RuntimeInformation.ProcessArchitecture == Architecture.X64 ? (116, 119, 117) : (159, 149, 147);

    /// <summary>Returns null if the kernel does not say.</summary>
    public static UnixPeer? Of(SharedSocket connection)
    {
        const int MostGroups = 1024;
        uint* ids = stackalloc uint[3];
        uint* groups = stackalloc uint[MostGroups];
        (uint idBytes, uint groupBytes) = (3 * sizeof(uint), MostGroups * sizeof(uint));
        if (
            LibC.GetOption(connection.Descriptor, SOL_SOCKET, PeerCredentials, ids, &idBytes) != 0
            || LibC.GetOption(connection.Descriptor, SOL_SOCKET, PeerGroups, groups, &groupBytes) != 0
        )
            return null;
        return new((int)ids[0], ids[1], ids[2], new Span<uint>(groups, (int)groupBytes / sizeof(uint)).ToArray());
    }

    /// <summary>Connects with the peer's rights, so that the server sees its user. Returns null if that fails.</summary>
    public Task<SharedSocket?> ConnectAsync(string path, TimeSpan timeout)
    {
        var task = new Task<SharedSocket?>(() => ConnectAsPeer(new(path), timeout));
        // Only this thread changes its rights, and the wait for a full backlog blocks no other.
        new Thread(() => task.RunSynchronously(TaskScheduler.Default)) { IsBackground = true }.Start();
        return task;
    }

    // The task's continuations, and any thread that they start, run after the rights are restored.
    private SharedSocket? ConnectAsPeer(UnixDomainSocketEndPoint name, TimeSpan timeout)
    {
        UnixPeer own = this with { User = geteuid(), Group = getegid(), Groups = [] };
        try
        {
            return TryAssume() ? Connect(name, timeout) : null;
        }
        finally
        {
            // Root may change its groups only once it is root again.
            if (LibC.SystemCall(Calls.SetUser, Unchanged, (nint)own.User, Unchanged) != 0 || !own.TryAssume())
                Environment.FailFast("A thread cannot get the daemon's rights back.");
        }
    }

    // A full backlog fails a connect that does not block.
    private static SharedSocket? Connect(UnixDomainSocketEndPoint name, TimeSpan timeout)
    {
        if (SharedSocket.Create(AddressFamily.Unix) is not { } socket)
            return null;
        long deadline = Environment.TickCount64 + (long)timeout.TotalMilliseconds;
        int error;
        while ((error = socket.Connect(name)) == EAGAIN && Environment.TickCount64 < deadline)
            Thread.Sleep(5);
        if (error == 0)
            return socket;
        socket.Dispose();
        return null;
    }

    // The C library's functions would change all threads.
    private bool TryAssume()
    {
        fixed (uint* groups = Groups)
        {
            return LibC.SystemCall(Calls.SetGroups, Groups.Length, (nint)groups, 0) == 0
                && LibC.SystemCall(Calls.SetGroup, Unchanged, (nint)Group, Unchanged) == 0
                && LibC.SystemCall(Calls.SetUser, Unchanged, (nint)User, Unchanged) == 0;
        }
    }
}
