using System.Net;
using System.Net.Sockets;
using VersionManager.ProxyService.Listeners;

namespace VersionManager.ProxyService.Tests.Listeners;

public sealed class ApplicationListenersTests : IDisposable
{
    private static readonly IPEndPoint AnyPort = new(IPAddress.Loopback, 0);
    private readonly ApplicationListeners _listeners = new(name => $"{name}");

    public void Dispose() => _listeners.Dispose();

    [Fact]
    public void RequireOpen_PortOfAnotherProgram_Refuses()
    {
        using var other = new TcpListener(AnyPort);
        other.Start();
        _listeners.Wanted = [new(other.LocalEndpoint)];

        _listeners.OpenMissing();

        Assert.Contains(
            $"cannot listen at {other.LocalEndpoint}",
            Assert.Throws<RefusalException>(_listeners.RequireOpen).Message
        );
    }

    [Fact]
    public void RequireOpen_ListenerWhoseClientsTheServerCannotGet_Refuses()
    {
        _listeners.Wanted = [new(AnyPort) { MissingTarget = IPEndPoint.Parse("10.0.0.1:5432") }];

        _listeners.OpenMissing();

        Assert.Contains("also listens at 10.0.0.1:5432", Assert.Throws<RefusalException>(_listeners.RequireOpen).Message);
    }
}
