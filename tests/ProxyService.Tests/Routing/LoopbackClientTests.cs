using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Contracts.Shadows;
using VersionManager.Guests.Links;
using VersionManager.ProxyService.Tests.Routing.Pausing;
using VersionManager.TestNetwork;
using static VersionManager.ProxyService.Tests.Routing.Pausing.PausedNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Who reaches the loopback address of a guest with <c>loopbackClients</c>, and as whom.</summary>
public sealed class LoopbackClientTests : IDisposable
{
    private const string Localhost = "127.0.0.1";

    private readonly PausedNetwork _network = new();

    private RoutedNode Node => _network.Node;

    public void Dispose() => _network.Dispose();

    [Theory]
    [InlineData(WithIp6)]
    [InlineData(RoutedNode.OfOlderKernels)]
    public async Task Connect_ToAServerOnLoopback_OnlyLoopbackClientsAndTheOtherVersionGetThrough(string option)
    {
        _network.HasLoopbackClients = true;
        await _network.StartAsync(option);
        Socket server = Bind("1.0", Localhost, SocketType.Stream);

        foreach ((NetworkNamespace from, string to, string seen) in _network.Clients)
        {
            if (seen == Localhost)
                await AssertServedAsync(from, to, server, Localhost);
            else
                await AssertRefusedAsync(from, to);
        }
        await AssertServedAsync(Node["2.0"], WellKnown.PredecessorAddress, server, WellKnown.DaemonAddress);
        await AssertRefusedAsync(_network.Peer["1.0"], Ip4);
        // As the gateway does.
        await AssertRefusedAsync(Node.Namespace, Node.PrivateAddressOf("1.0").ToString());
        await AssertRefusedAsync(Node["2.0"], Localhost);
        await AssertRefusedAsync(Node["2.0"], WellKnown.LoopbackSource);
        Assert.False(server.Poll(0, SelectMode.SelectRead));
    }

    [Fact]
    public async Task Connect_ToAServerOnBothAddresses_ReachesTheSocketThatWasAskedFor()
    {
        _network.HasLoopbackClients = true;
        await _network.StartAsync(WithIp6);
        Socket local = Bind("1.0", Localhost, SocketType.Stream),
            external = Bind("1.0", Ip4, SocketType.Stream);

        await AssertServedAsync(Node.Namespace, Localhost, local, Localhost);
        await AssertServedAsync(Node.Namespace, Ip4, external, WellKnown.DaemonAddress);
        await AssertServedAsync(Node["2.0"], WellKnown.PredecessorAddress, external, WellKnown.DaemonAddress);
        await AssertServedAsync(_network.Host, Ip4, external, "10.77.9.9");

        // A program of the guest has the same addresses and ports as a client.
        using Socket inside = await Node["1.0"].ConnectAsync(IPAddress.Loopback, Port, localPort: 40001),
            insideEnd = await local.AcceptAsync(SocketsIn.Patience),
            outside = await Node.Namespace.ConnectAsync(IPAddress.Loopback, Port, localPort: 40001),
            outsideEnd = await local.AcceptAsync(SocketsIn.Patience);
        await TransferAsync(insideEnd, inside);
        await TransferAsync(outsideEnd, outside);
    }

    [Fact]
    public async Task Send_WithAReservedSourceOrFromAShadow_DoesNotReachLoopback()
    {
        _network.HasLoopbackClients = true;
        await _network.StartAsync(WithIp6);
        string[] ports = [$"tcp/{Port}"];
        await Node.AddGuestAsync("shadow", 4, new ShadowFilter([], [new OutboundRule(ManagedPort.Parse(ports[0]), null)]), ports);
        Socket datagrams = Bind("1.0", Localhost, SocketType.Dgram),
            local = Bind("1.0", Localhost, SocketType.Stream),
            external = Bind("1.0", Ip4, SocketType.Stream);
        // The node would accept any source that it has a route to.
        Node.Namespace.Ip("route", "add", "169.254.0.0/16", "dev", "eth0");

        await AssertServedAsync(Node["shadow"], Localhost, external, WellKnown.DaemonAddress);
        Assert.False(local.Poll(0, SelectMode.SelectRead));

        foreach (string source in new[] { WellKnown.LoopbackSource, WellKnown.CounterpartSource })
        {
            _network.Host.Ip("addr", "add", source + "/32", "dev", "eth0");
            using Socket remote = _network.Host.Inside(() =>
                new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
            );
            remote.Bind(new IPEndPoint(IPAddress.Parse(source), 0));
            await AssertServedAsync(_network.Host, Ip4, external, "10.77.9.9");
            await remote.SendAsync(new IPEndPoint(IPAddress.Parse(Ip4), Port), "remote");
        }
        await AssertServedAsync(_network.Host, Ip4, external, "10.77.9.9");
        string fragmented = new('x', 2000);
        using Socket client = Node.Namespace.Udp();
        await client.SendAsync(new IPEndPoint(IPAddress.Loopback, Port), fragmented);
        (string text, IPEndPoint from) = await datagrams.ReceiveAsync();
        Assert.Equal((fragmented, IPAddress.Loopback), (text, from.Address));
        await datagrams.SendAsync(from, fragmented);
        Assert.Equal((fragmented, new IPEndPoint(IPAddress.Loopback, Port)), await client.ReceiveAsync());
    }

    private Socket Bind(string version, string address, SocketType type)
    {
        Socket socket = _network.Own(
            Node[version].Inside(() => new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified))
        );
        socket.Bind(new IPEndPoint(IPAddress.Parse(address), Port));
        if (type == SocketType.Stream)
            socket.Listen();
        return socket;
    }

    private async Task AssertServedAsync(NetworkNamespace from, string to, Socket listener, string seen)
    {
        using Socket client = await _network.OpenAsync(from, to),
            server = await listener.AcceptAsync(SocketsIn.Patience);
        Assert.Equal(seen, ((IPEndPoint)server.RemoteEndPoint!).Address.ToString());
        await TransferAsync(client, server);
        await TransferAsync(server, client);
    }

    // The relay accepts a connection before it knows, and resets it.
    private Task<SocketException> AssertRefusedAsync(NetworkNamespace from, string to) =>
        Assert.ThrowsAsync<SocketException>(async () => await (await _network.OpenAsync(from, to)).AskAsync("x"));

    // More than fits into one packet of the link.
    private static async Task TransferAsync(Socket from, Socket to)
    {
        byte[] sent = new byte[300_000],
            received = new byte[sent.Length];
        Random.Shared.NextBytes(sent);
        using NetworkStream writer = new(from),
            reader = new(to);
        await Task.WhenAll(
            writer.WriteAsync(sent, SocketsIn.Patience).AsTask(),
            reader.ReadExactlyAsync(received, SocketsIn.Patience).AsTask()
        );
        Assert.Equal(sent, received);
    }
}
