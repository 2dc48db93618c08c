using System.Net;
using System.Net.Sockets;

namespace VersionManager.ProxyService.Tests.Routing.Offload;

/// <summary>A firewall between two nodes that allows the overlay port, but not the version ports.</summary>
public sealed class BlockedPortsTests : IAsyncLifetime
{
    private const int Port = 7002;

    private readonly OffloadedNetwork _network = new();
    private RoutedNode _a = null!,
        _b = null!;

    public async ValueTask InitializeAsync()
    {
        _a = await _network.StartNodeAsync("a", IPAddress.Parse("10.77.9.1"));
        _b = await _network.StartNodeAsync("b", IPAddress.Parse("10.77.9.2"));
    }

    public ValueTask DisposeAsync()
    {
        _a?.Dispose();
        _b?.Dispose();
        return _network.DisposeAsync();
    }

    [Fact]
    public async Task Traffic_WhileOnlyTheOverlayPortIsOpen_UsesTheRelayWithAWarning()
    {
        Block("ct state new meta l4proto { tcp, udp } th dport != 7077 drop");
        await AssertReachesAsync();
        await OffloadedNetwork.PathAsync(_a, _b, "2.0", "PortsBlocked");
        await AssertReachesAsync();
        string warning = Assert.Single(await _a.Router.DoAsync("warnings"));
        Assert.Contains("TCP and UDP ports 61001-64999 of 10.77.9.2", warning, StringComparison.Ordinal);

        _b.Namespace.Nft("delete table ip between");
        await OffloadedNetwork.PathAsync(_a, _b, "2.0", "Offloaded");
        await AssertReachesAsync();
        Assert.Empty(await _a.Router.DoAsync("warnings"));
    }

    [Fact]
    public async Task UdpFlow_WhosePortsAreBlockedLater_MovesToTheRelayWhileTcpStays()
    {
        await OffloadedNetwork.MeetAsync(_a, _b);
        using IDisposable server = _b["2.0"].ServeTaggedUdp(Port, "2.0");
        using Socket flow = _a["2.0"].Udp();
        await flow.ConnectAsync(_b.Address, Port, SocketsIn.Patience);
        await Wait.UntilAsync(() => _a.IsCarried("2.0", _b.Address));
        Assert.StartsWith("2.0", await flow.AskAsync("before"), StringComparison.Ordinal);

        Block("udp dport 61001-64999 drop");
        await Wait.UntilAsync(async () => (await _a.Router.DoAsync("warnings")).Count > 0);
        await Wait.UntilAsync(() => flow.Send("after"u8) > 0 && flow.Poll(TimeSpan.FromSeconds(0.2), SelectMode.SelectRead));

        Assert.StartsWith("2.0", (await flow.ReceiveAsync()).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(await _a.Router.DoAsync("paths"), path => path.Contains("udp/", StringComparison.Ordinal));
        await OffloadedNetwork.PathAsync(_a, _b, "2.0", "Offloaded", $"tcp/{Port}");
    }

    // Ahead of the node's address translation, so it sees packets as a router between the nodes would.
    private void Block(string rule) =>
        _b.Namespace.Nft(
            $"table ip between {{ chain in {{ type filter hook prerouting priority -160; iifname eth0 {rule}; }}; }}"
        );

    private async Task AssertReachesAsync()
    {
        using IDisposable tcp = _b["2.0"].ServeTagged(Port, "2.0"),
            udp = _b["2.0"].ServeTaggedUdp(Port, "2.0");
        using Socket connection = await _a["2.0"].ConnectAsync(_b.Address, Port),
            flow = _a["2.0"].Udp();
        await flow.ConnectAsync(_b.Address, Port, SocketsIn.Patience);
        Assert.StartsWith("2.0", await connection.AskAsync("x"), StringComparison.Ordinal);
        Assert.StartsWith("2.0", await flow.AskAsync("x"), StringComparison.Ordinal);
    }
}
