using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.ProxyService.Listeners;

/// <summary>The daemon's copy of a listener on the host. An agent has another, so it outlives either process.</summary>
internal sealed class HostListener(SharedSocket socket, EndPoint name) : IDisposable
{
    private readonly IDisposable _exemption = HostSockets.Exempt(socket.Descriptor);

    public SharedSocket Socket => socket;

    public EndPoint Name => name;

    /// <summary>Null for an IPv6 address on a host without IPv6.</summary>
    /// <exception cref="Win32Exception">The kernel refuses.</exception>
    public static HostListener? Open(WantedListener wanted)
    {
        // A guest could connect the socket elsewhere, and firewall rules must not take it for root's.
        if (FileOwner.CreateAs(wanted.User, wanted.Group, () => SharedSocket.Create(wanted.Name.AddressFamily)) is not { } socket)
            return LibC.Error == EAFNOSUPPORT ? null : throw LibC.Failure(LibC.Error, "socket");
        var listener = new HostListener(socket, wanted.Name);
        try
        {
            listener.Bind();
            listener.SetAccess(wanted);
            return socket.TryListen() ? listener : throw LibC.Failure(LibC.Error, "listen");
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    public void SetAccess(WantedListener wanted)
    {
        if (wanted.Mode is not { } mode)
            return;
        ProcessCalls.ChangeOwner($"{name}", wanted.User, wanted.Group);
        File.SetUnixFileMode($"{name}", mode);
    }

    /// <summary>Stops every copy from listening, and disconnects the clients in the queue.</summary>
    public void Close()
    {
        socket.ShutDown(SocketShutdown.Both);
        while (name is not IPEndPoint && socket.Accept() is { } client)
            client.Socket.Dispose();
        Dispose();
    }

    public void Dispose()
    {
        socket.Dispose();
        _exemption.Dispose();
    }

    private void Bind()
    {
        if (name is IPEndPoint)
        {
            socket.Set(SOL_SOCKET, SO_REUSEADDR, 1);
            socket.Set(SOL_IPV6, IPV6_V6ONLY, 1);
            // At boot, a VPN's or a floating address may come later.
            socket.Set(SOL_IP, IP_FREEBIND, 1);
        }
        else
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{name}")!).UnixFileMode = (UnixFileMode)0b111_101_101;
            File.Delete($"{name}");
        }

        if (!socket.TryBind(name))
            throw LibC.Failure(LibC.Error, "bind");
    }
}
