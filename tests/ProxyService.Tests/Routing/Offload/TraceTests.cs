using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Netlink;

namespace VersionManager.ProxyService.Tests.Routing.Offload;

/// <summary>Traces between nodes whose flows are offloaded.</summary>
[Collection(nameof(OffloadedNetwork))]
public sealed class TraceTests(OffloadedNetwork network) : IAsyncLifetime
{
    private const string Marker = "probe-1";

    private RoutedNode[] Nodes => [network.A, network.B];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (RoutedNode node in Nodes)
            await node.Router.DoAsync("trace end");
        await Wait.UntilAsync(
            () => Task.FromResult(network.A.IsCarried("1.0", network.B.Address) && network.B.IsCarried("1.0", network.A.Address)),
            () => "Offload did not resume after the trace."
        );
    }

    [Fact]
    public async Task Trace_OfTcp_RecordsNewConnectionsAndReportsOpenOnes()
    {
        const int Port = 7000,
            From = 20950;
        using IDisposable server = network.B["1.0"].ServeTagged(Port, "1.0");
        using Socket earlier = await network.A["1.0"].ConnectAsync(network.B.Address, Port);
        await earlier.AskAsync("before");
        await BeginAsync();
        Assert.True(network.A.IsCarried("2.0", network.B.Address));

        using Socket other = await network.A["1.0"].ConnectAsync(network.B.Address, Port),
            probe = await network.A["1.0"].ConnectAsync(network.B.Address, Port, From);
        await other.AskAsync("background");
        string response = await probe.AskAsync(Marker);
        Assert.EndsWith(Marker, await earlier.AskAsync(Marker), StringComparison.Ordinal);

        VersionTrace a = await ReadAsync(network.A),
            b = await ReadAsync(network.B);
        Assert.Equal([(true, From, Port, Marker), (false, From, Port, response)], a.Messages.Select(Summary));
        Assert.Equal([(false, Port, From, Marker), (true, Port, From, response)], b.Messages.Select(Summary));
        Assert.Equal(a.Messages.Select(message => message.Hash), b.Messages.Select(message => message.Hash));
        Assert.Contains(new TraceGap(TraceGapKind.OpenConnection, network.B.Address.ToString()), a.Gaps);
        Assert.Contains(new TraceGap(TraceGapKind.OpenConnection, network.A.Address.ToString()), b.Gaps);
    }

    [Fact]
    public async Task Trace_OfAnOffloadedUdpFlow_RecordsBothDirections()
    {
        const int Port = 7000,
            From = 20951;
        using IDisposable server = network.B["1.0"].ServeTaggedUdp(Port, "1.0");
        using Socket udp = network.A["1.0"].Udp(From);
        await udp.ConnectAsync(network.B.Address, Port, SocketsIn.Patience);
        await udp.AskAsync("before");
        await udp.AskAsync("cached");
        // Each step leaves the two nodes in another combination of paths, and no datagram may be lost in any.
        foreach (string step in new[] { $"begin {Marker}", "divert" })
        foreach (RoutedNode node in Nodes)
        {
            await node.Router.DoAsync($"trace {step}");
            Assert.Equal($"1.0 {network.A.Address}:{From} between", await udp.AskAsync("between"));
        }

        string response = await udp.AskAsync(Marker);
        await udp.AskAsync("after");

        Assert.Equal(
            [(true, From, Port, Marker), (false, From, Port, response)],
            (await ReadAsync(network.A)).Messages.Select(Summary)
        );
        Assert.Equal(
            [(false, Port, From, Marker), (true, Port, From, response)],
            (await ReadAsync(network.B)).Messages.Select(Summary)
        );
        await DisposeAsync();
        Assert.Equal($"1.0 {network.A.Address}:{From} again", await udp.AskAsync("again"));
    }

    [Theory]
    [InlineData(7018, false)]
    [InlineData(7019, true)]
    public async Task Trace_OfUdpBetweenManagedPorts_RecordsOnlyMarkedDatagrams(int port, bool isForgotten)
    {
        using Socket a = network.A["1.0"].Udp(port),
            b = network.B["1.0"].Udp(port);
        await ExchangeAsync("before", "before");
        if (isForgotten)
            ForgetInbound(network.B, port);
        await BeginAsync();
        await ExchangeAsync(Marker, "gossip");
        await ExchangeAsync("gossip", $"re {Marker}");

        Assert.Equal(
            [(false, port, port, Marker), (true, port, port, $"re {Marker}")],
            (await ReadAsync(network.B)).Messages.Select(Summary)
        );
        await DisposeAsync();
        await ExchangeAsync("after", "after");

        async Task ExchangeAsync(string there, string back)
        {
            IPEndPoint atA = new(network.A.Address, port),
                atB = new(network.B.Address, port);
            await a.SendAsync(atB, there);
            Assert.Equal((there, atA), await b.ReceiveAsync());
            await b.SendAsync(atA, back);
            Assert.Equal((back, atB), await a.ReceiveAsync());
        }
    }

    // As when an offload session begins. The replies stay listed as the guest's own flow.
    private static void ForgetInbound(RoutedNode node, int port)
    {
        TrackedFlow[] flows = node.Namespace.Inside(() =>
        {
            TrackedFlow[] found = [.. TrackedFlows.Read().Where(flow => flow.SourcePort == port && flow.AnswererPort == port)];
            Array.ForEach(found, Conntrack.Forget);
            return found;
        });
        foreach (TrackedFlow flow in flows)
            node.Namespace.Nft(RuleChange.NotInbound(flow).Script);
    }

    private static (bool, int, int, string) Summary(TraceMessage message) =>
        (message.IsOutput, message.GuestPort, message.PeerPort, Encoding.UTF8.GetString(message.Data).TrimEnd());

    private static async Task<VersionTrace> ReadAsync(RoutedNode node) =>
        JsonSerializer
            .Deserialize((await node.Router.DoAsync("trace read")).Single()["trace ".Length..], ContractsJson.Default.TraceInfo)!
            .Versions.Single();

    private async Task BeginAsync()
    {
        foreach (string step in new[] { $"begin {Marker}", "divert" })
        foreach (RoutedNode node in Nodes)
            await node.Router.DoAsync($"trace {step}");
    }
}
