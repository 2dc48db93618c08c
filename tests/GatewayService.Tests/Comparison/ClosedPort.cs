using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Control;

namespace VersionManager.GatewayService.Tests.Comparison;

/// <summary>A port that refuses connections.</summary>
internal sealed class ClosedPort : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public ClosedPort() => _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));

    /// <summary>The same version, after a crash.</summary>
    public GatewayRoute Replace(GatewayRoute route) =>
        route with
        {
            Gateway = route.Gateway with { Upstream = ((IPEndPoint)_socket.LocalEndPoint!).Port },
        };

    public void Dispose() => _socket.Dispose();
}
