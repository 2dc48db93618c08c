using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Flows to an address of a node's host that is not the node's, as where clients and nodes have networks of their
/// own.</summary>
public abstract class OtherAddressTests : IDisposable
{
    protected static readonly IPAddress Other = IPAddress.Parse("10.77.9.21");

    protected OtherAddressTests(RoutedNetwork network)
    {
        Network = network;
        Node.Ip("addr", "add", $"{Other}/24", "dev", "eth0");
    }

    protected RoutedNetwork Network { get; }

    private NetworkNamespace Node => Network.A.Namespace;

    public void Dispose()
    {
        Node.Ip("addr", "del", $"{Other}/24", "dev", "eth0");
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Client_ReachesTheDefaultVersion()
    {
        const int Port = 7014;
        using IDisposable server = Network.A["1.0"].ServeTagged(Port, "1.0"),
            datagrams = Network.A["1.0"].ServeTaggedUdp(Port, "1.0");
        foreach (
            (NetworkNamespace place, IPAddress seen) in new[]
            {
                (Network.Host, RoutedNetwork.HostAddress),
                (Node, IPAddress.Parse(WellKnown.DaemonAddress)),
            }
        )
        {
            using Socket stream = await place.ConnectAsync(Other, Port),
                datagram = place.Udp();
            Assert.StartsWith($"1.0 {seen}:", await stream.AskAsync("x"), StringComparison.Ordinal);
            await datagram.ConnectAsync(Other, Port, SocketsIn.Patience);
            Assert.StartsWith($"1.0 {seen}:", await datagram.AskAsync("x"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task ProgramOfTheHost_KeepsThePortThatItHasThere()
    {
        const int Port = 7016;
        IPAddress resolver = IPAddress.Parse("127.0.0.53");
        using Socket held = Node.Inside(() => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)),
            local = Node.Inside(() => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        held.Bind(new IPEndPoint(Other, Port));
        local.Bind(new IPEndPoint(resolver, Port));
        using IDisposable server = Network.A["1.0"].ServeTaggedUdp(Port, "1.0");
        await Network.A.RepairAsync();

        using Socket client = Network.Host.Udp(),
            native = Node.Udp();
        await client.SendAsync(new IPEndPoint(Other, Port), "from afar");
        Assert.Equal("from afar", (await held.ReceiveAsync()).Text);
        await native.SendAsync(new IPEndPoint(resolver, Port), "from here");
        Assert.Equal("from here", (await local.ReceiveAsync()).Text);
        await client.ConnectAsync(Network.A.Address, Port, SocketsIn.Patience);
        Assert.StartsWith("1.0 ", await client.AskAsync("x"), StringComparison.Ordinal);
    }
}

/// <inheritdoc/>
[Collection(nameof(RoutedNetwork))]
public sealed class UserspaceOtherAddressTests(RoutedNetwork network) : OtherAddressTests(network)
{
    [Fact]
    public async Task Guest_ReachesItsOwnVersion()
    {
        const int Port = 7015;
        using IDisposable one = Network.A["1.0"].ServeTagged(Port, "1.0"),
            two = Network.A["2.0"].ServeTagged(Port, "2.0");
        for (int round = 0; round < 3; round++)
        {
            using Socket client = await Network.B["2.0"].ConnectAsync(Other, Port);
            Assert.StartsWith($"2.0 {Network.B.Address}:", await client.AskAsync("x"), StringComparison.Ordinal);
        }
    }
}

/// <inheritdoc/>
[Collection(nameof(OffloadedNetwork))]
public sealed class FleetOtherAddressTests(OffloadedNetwork network) : OtherAddressTests(network)
{
    /// <summary>The fleet knows a node by one address. By another, a guest could only reach the default version.</summary>
    [Fact]
    public async Task Guest_IsRefused()
    {
        const int Port = 7015;
        using IDisposable server = Network.A["1.0"].ServeTagged(Port, "1.0");
        await Assert.ThrowsAsync<SocketException>(async () =>
        {
            using Socket client = await Network.B["2.0"].ConnectAsync(Other, Port);
            await client.AskAsync("x");
        });
    }
}
