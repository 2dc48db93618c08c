using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace VersionManager.Tests;

/// <summary>TCP ports for servers that start later, or restart.</summary>
/// <remarks>They are below the ephemeral range, where any connection could take one meanwhile. Holding the UDP port of the same
/// number keeps other suites away, including Pester's Get-FreePort.</remarks>
internal static class FreePort
{
    private static readonly ConcurrentBag<UdpClient> s_reservations = [];
    private static int s_last = 26000;

    public static int Reserve()
    {
        for (int port; (port = Interlocked.Increment(ref s_last)) < 32768; )
        {
            try
            {
                s_reservations.Add(new UdpClient(new IPEndPoint(IPAddress.Loopback, port)));
                // It does not listen, so a child process that inherits it for a moment does not block the server.
                using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                probe.Bind(new IPEndPoint(IPAddress.Any, port));
                return port;
            }
            catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse) { }
        }
        throw new InvalidOperationException("No port is free.");
    }
}
