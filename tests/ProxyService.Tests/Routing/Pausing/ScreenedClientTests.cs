using System.Net;
using System.Net.Sockets;
using VersionManager.TestNetwork;
using static VersionManager.ProxyService.Tests.Routing.Pausing.PausedNetwork;

namespace VersionManager.ProxyService.Tests.Routing.Pausing;

/// <summary>The host's input rules decide about a guest's clients.</summary>
public sealed class ScreenedClientTests : IDisposable
{
    private const string Admitted = "10.77.9.9",
        Admitted6 = "fd77::9";

    private static readonly string Wall = $$"""
        table inet wall {
          chain input {
            type filter hook input priority 0; policy drop;
            ct state established,related accept
            ct status dnat accept
            iifname { "lo", "vg*" } accept
            meta l4proto ipv6-icmp accept
            ip saddr {{Admitted}} accept
            ip6 saddr {{Admitted6}} accept
            meta l4proto tcp reject with tcp reset
            reject
          }
        }
        """;

    private readonly PausedNetwork _network = new() { Ports = $"tcp/{Port}=App:screened udp/{Port}=App:screened tcp/7010=App" };

    public void Dispose() => _network.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task InputRules_OpenToOneHost_AdmitOnlyThatHostAndLocalClients(bool holdsClients)
    {
        _network.HoldsClients = holdsClients;
        await StartAsync(WithIp6);
        _network.LocalHost.Ip("addr", "add", "fd77::5/64", "dev", "eth0", "nodad");
        _network.Node.Namespace.Nft(Wall);
        Socket server = _network.Serve("1.0", SocketType.Dgram);

        foreach ((string to, string seen) in new[] { (Ip4, Admitted), (Ip6, Admitted6) })
        {
            await AssertRefusedAsync(_network.LocalHost, to);
            Socket stranger = await _network.OpenAsync(_network.LocalHost, to, SocketType.Dgram);
            await Assert.ThrowsAsync<SocketException>(() => stranger.AskAsync("stranger"));

            Assert.Contains(seen, await (await _network.OpenAsync(_network.Host, to)).AskAsync("x"));
            // Nothing repeats a datagram, so only the replay can deliver it.
            Task<string> response = (await _network.OpenAsync(_network.Host, to, SocketType.Dgram)).AskAsync("first");
            byte[] buffer = new byte[64];
            var anybody = new IPEndPoint(IPAddress.IPv6Any, 0);
            SocketReceiveFromResult received = await server.ReceiveFromAsync(buffer, anybody, SocketsIn.Patience);
            await server.SendToAsync(buffer.AsMemory(0, received.ReceivedBytes), received.RemoteEndPoint, SocketsIn.Patience);
            Assert.Equal("first", await response);
        }
        await AssertServedAsync(_network.Node.Namespace, "127.0.0.1");
        await AssertServedAsync(_network.Node["other"], Ip4);
        Assert.Empty(await _network.Node.RepairAsync());
    }

    [Fact]
    public async Task InputRules_OfIptablesLegacy_Apply()
    {
        await StartAsync(WithoutOffload);
        _network.Node.Namespace.Run("iptables-legacy", "-A", "INPUT", "-i", "eth0", "!", "-s", Admitted, "-j", "REJECT");

        await AssertRefusedAsync(_network.LocalHost, Ip4);
        await AssertServedAsync(_network.Host, Ip4);
    }

    [Fact]
    public async Task InputRules_WithoutTheDaemon_StillDecide()
    {
        await StartAsync(WithoutOffload);
        _network.Node.Namespace.Nft(Wall);

        _network.Node.Router.Kill();

        await AssertRefusedAsync(_network.LocalHost, Ip4);
        await AssertServedAsync(_network.Host, Ip4);
    }

    [Fact]
    public async Task InputRules_AtEphemeralPorts_Apply()
    {
        const int open = 40001,
            closed = 40002;
        await StartAsync(WithoutOffload);
        foreach (int port in new[] { open, closed })
            _network.Own(_network.Serve("1.0", port: port).ServeTagged("1.0"));
        _network.Node.Namespace.Nft(Wall + $"\ninsert rule inet wall input tcp dport {closed} reject with tcp reset");
        await AssertServedAsync(_network.Host, Ip4);

        await AssertServedAsync(_network.Host, Ip4, open);
        await AssertRefusedAsync(_network.Host, Ip4, closed);
    }

    [Fact]
    public async Task Relay_ToAnApplicationWithoutIp6_ServesOnlyLocalClients()
    {
        _network.Ports = $"tcp/{Port}=App:screened:ip4";
        await StartAsync(WithoutOffload);

        await AssertServedAsync(_network.Node.Namespace, "::1");
        Assert.Equal(SocketError.ConnectionRefused, (await AssertRefusedAsync(_network.Host, Ip6)).SocketErrorCode);
    }

    [Theory]
    [InlineData(":ip4")]
    [InlineData("")]
    public async Task Relay_AfterAPause_ServesTheClientsThatTheNextVersionAdmits(string next)
    {
        _network.Ports = $"tcp/{Port}=App:ip4";
        await StartAsync(WithoutOffload);
        await _network.SetDefaultAsync(Nobody);
        Task local = AssertServedAsync(_network.Node.Namespace, "::1");
        Task remote = next == "" ? AssertServedAsync(_network.Host, Ip6) : AssertRefusedAsync(_network.Host, Ip6);

        _network.Ports = $"tcp/{Port}=App{next}";
        await _network.SetDefaultAsync("1.0");

        await Task.WhenAll(local, remote);
    }

    private async Task StartAsync(string option)
    {
        await _network.StartAsync(option);
        _network.Own(_network.Serve("1.0").ServeTagged("1.0"));
    }

    private async Task AssertServedAsync(NetworkNamespace from, string to, int port = Port) =>
        Assert.StartsWith("1.0", await (await _network.OpenAsync(from, to, port: port)).AskAsync("x"), StringComparison.Ordinal);

    private Task<SocketException> AssertRefusedAsync(NetworkNamespace from, string to, int port = Port) =>
        Assert.ThrowsAsync<SocketException>(() => _network.OpenAsync(from, to, port: port));
}
