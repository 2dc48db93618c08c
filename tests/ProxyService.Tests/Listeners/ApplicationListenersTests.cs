using System.Net;
using System.Net.Sockets;
using VersionManager.Guests;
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
    public void Assign_WhileNoAgentCanPassClientsOn_LetsNoneAccept()
    {
        var guest = new AcceptingGuest(new("db", new(1, 0)), Slot: 1, Agent: 0, Group: "");
        _listeners.Obstacle = "ptrace_scope is 2";
        _listeners.Assign(guest, accepts: true);
        Assert.Null(_listeners.Acceptor);

        _listeners.Obstacle = null;
        _listeners.Assign(guest, accepts: true);

        Assert.Equal(guest, _listeners.Acceptor);
    }

    [Fact]
    public void RequireOpen_ListenerWhoseClientsTheServerCannotGet_Refuses()
    {
        _listeners.Wanted = [new(AnyPort) { MissingTarget = IPEndPoint.Parse("10.0.0.1:5432") }];

        _listeners.OpenMissing();

        Assert.Contains("also listens at 10.0.0.1:5432", Assert.Throws<RefusalException>(_listeners.RequireOpen).Message);
    }
}
