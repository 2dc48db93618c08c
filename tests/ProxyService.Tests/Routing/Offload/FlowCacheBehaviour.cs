using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using VersionManager.Contracts;
using VersionManager.DataPath.Rules;

namespace VersionManager.ProxyService.Tests.Routing.Offload;

/// <summary>The kernel remembers what its rules did, the rules still decide, and no packet is uncounted. The same whichever way
/// the cache is attached to the interfaces.</summary>
public abstract partial class FlowCacheBehaviour(OffloadedNetwork network)
{
    private protected OffloadedNetwork Network { get; } = network;

    private protected const int Exchanges = 500;

    // Flags of TCP's header.
    private const byte Finish = 1,
        Begin = 2,
        Reset = 4;

    [Fact]
    public async Task Datagrams_OfOneFlow_SeldomReachTheRulesAndAreCounted()
    {
        const int Port = 7006;
        using IDisposable server = Network.B["1.0"].ServeTaggedUdp(Port, "1.0");
        using Socket client = await ConnectAsync(Network, Port);
        long counted = (await Network.A.SettledUsageAsync("1.0"))["DatagramsOut"],
            met = MetRules(Network.A, "udp");
        await ExchangeAsync(client);
        Assert.InRange(MetRules(Network.A, "udp") - met, 1, Exchanges / 5);
        Assert.Equal(counted + Exchanges, (await Network.A.SettledUsageAsync("1.0"))["DatagramsOut"]);
    }

    [Fact]
    public async Task Streams_ToOnePort_SeldomReachTheRulesAndAreCounted()
    {
        const int Port = 7007;
        using IDisposable server = Network.B["1.0"].ServeTagged(Port, "1.0");
        Dictionary<string, long> before = await Network.A.SettledUsageAsync("1.0");
        long met = MetRules(Network.A, "tcp");
        for (int i = 0; i < Exchanges; i++)
        {
            using Socket client = await Network.A["1.0"].ConnectAsync(Network.B.Address, Port);
            string from = $"{Network.A.Address}:{((IPEndPoint)client.LocalEndPoint!).Port}";
            Assert.Equal($"1.0 {from} {i}", await client.AskAsync($"{i}"));
        }

        Assert.InRange(MetRules(Network.A, "tcp") - met, 1, Exchanges / 5);
        Dictionary<string, long> after = await Network.A.SettledUsageAsync("1.0");
        Assert.Equal(before["Flows"] + Exchanges, after["Flows"]);
        Assert.Equal(before["OpenFlows"], after["OpenFlows"]);
        Assert.InRange(after["BytesOut"] - before["BytesOut"], Exchanges, long.MaxValue);
    }

    [Fact]
    public async Task Stream_WhileItIsOpen_IsCountedSo()
    {
        const int Port = 7013;
        using IDisposable server = Network.B["1.0"].ServeTagged(Port, "1.0");
        await NoneIsOpenAsync("A stream of an earlier test is open.");
        using (Socket client = await Network.A["1.0"].ConnectAsync(Network.B.Address, Port))
        {
            Assert.EndsWith(" open", await client.AskAsync("open"), StringComparison.Ordinal);
            Assert.Equal(1, (await Network.B.UsageAsync("1.0"))["OpenFlows"]);
        }

        await NoneIsOpenAsync("An ended stream counts as open.");

        Task NoneIsOpenAsync(string otherwise) =>
            Wait.UntilAsync(async () => (await Network.B.UsageAsync("1.0"))["OpenFlows"] == 0, () => otherwise);
    }

    /// <summary>An attacker who sends in the peer's name, but does not see the stream, cannot guess its sequence
    /// numbers.</summary>
    [Theory]
    [InlineData(Finish)]
    [InlineData(Begin)]
    [InlineData(Reset)]
    public async Task Stream_WithAForgedSegment_GoesOn(byte flag)
    {
        const int Port = 7016;
        using IDisposable server = Network.B["1.0"].ServeTagged(Port, "1.0");
        // Connection tracking knows the first stream, and would still find its way.
        using Socket first = await Network.A["1.0"].ConnectAsync(Network.B.Address, Port),
            client = await Network.A["1.0"].ConnectAsync(Network.B.Address, Port);
        Assert.EndsWith(" before", await client.AskAsync("before"), StringComparison.Ordinal);
        using Socket forger = Network.B.Namespace.Inside(() =>
            new Socket(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Tcp)
        );
        // Its sequence number is 0: right once in 65,536 runs.
        byte[] segment = new byte[20];
        BinaryPrimitives.WriteUInt16BigEndian(segment, (ushort)Network.B.VersionPort("1.0", $"tcp/{Port}"));
        BinaryPrimitives.WriteUInt16BigEndian(segment.AsSpan(2), (ushort)((IPEndPoint)client.LocalEndPoint!).Port);
        (segment[12], segment[13]) = (5 << 4, flag);
        forger.SendTo(segment, new IPEndPoint(Network.A.Address, 0));

        Assert.EndsWith(" after", await client.AskAsync("after"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_WhoseVersionIsGoneBeforeItIsAnswered_ReachesTheDaemon()
    {
        const int Port = 7017;
        string original = Network.B.Table("1.0", "1.0", "2.0");
        Task<Socket> begun;
        try
        {
            await using (Firewall firewall = new(Network.B, $"tcp dport {Port}"))
            {
                begun = Network.A["2.0"].ConnectAsync(Network.B.Address, Port);
                await Wait.UntilAsync(firewall.HasDropped);
                await Network.B.Router.DoAsync("table " + original.Replace("App:2.0", "App:4.0", StringComparison.Ordinal));
                await OffloadedNetwork.NotCarriedAsync(Network.A, Network.B, "2.0");
            }
            (await begun).Dispose();
        }
        finally
        {
            await Network.B.Router.DoAsync("table " + original);
        }

        await OffloadedNetwork.PathAsync(Network.A, Network.B, "2.0", "Offloaded");
    }

    /// <summary>A guest and its host's own programs have the same address, and choose their ports alone.</summary>
    [Fact]
    public async Task Streams_OfAGuestAndItsHostFromTheSamePort_AreKeptApart()
    {
        // The kernel gives other sockets ports from 32,768 on, which stay taken for a minute after their streams.
        const int Port = 7014;
        int from = 30_014;
        using IDisposable server = Network.B["1.0"].ServeTagged(Port, "1.0");
        foreach (
            var (first, second) in new[] { (Network.A["1.0"], Network.A.Namespace), (Network.A.Namespace, Network.A["1.0"]) }
        )
        {
            using Socket one = await first.ConnectAsync(Network.B.Address, Port, from),
                other = await second.ConnectAsync(Network.B.Address, Port, from);
            Assert.StartsWith($"1.0 {Network.A.Address}:{from} ", await one.AskAsync("one"), StringComparison.Ordinal);
            Assert.Matches($"1.0 {Network.A.Address}:[0-9]+ other", await other.AskAsync("other"));
            Assert.EndsWith(" again", await one.AskAsync("again"), StringComparison.Ordinal);
            // The peer's connection tracking may keep this port's entry, and would then translate the next first connection.
            from++;
        }
    }

    [Fact]
    public async Task Flow_ThatTheNodesFirewallBeginsToDrop_IsDropped()
    {
        const int Port = 7008;
        using IDisposable server = Network.B["1.0"].ServeTaggedUdp(Port, "1.0");
        using Socket client = await ConnectAsync(Network, Port);
        await ExchangeAsync(client);
        await using (Firewall firewall = new(Network.A, $"udp dport {Network.B.VersionPort("1.0", $"udp/{Port}")}"))
            while (!firewall.HasDropped())
                await client.SendAsync("again"u8.ToArray(), firewall.Patience);
    }

    [Fact]
    public async Task Streams_ThatTheNodesFirewallBeginsToDrop_AreDroppedButForOpenOnes()
    {
        const int Port = 7015;
        using IDisposable server = Network.B["1.0"].ServeTagged(Port, "1.0");
        using Socket open = await Network.A["1.0"].ConnectAsync(Network.B.Address, Port);
        await using (Firewall firewall = new(Network.A, $"tcp dport {Network.B.VersionPort("1.0", $"tcp/{Port}")}"))
        {
            while (!firewall.HasDropped())
            {
                using Socket next = Network.A["1.0"].Tcp();
                using CancellationTokenSource soon = CancellationTokenSource.CreateLinkedTokenSource(firewall.Patience);
                soon.CancelAfter(100);
                try
                {
                    await next.ConnectAsync(new IPEndPoint(Network.B.Address, Port), soon.Token);
                }
                catch (OperationCanceledException) when (!firewall.Patience.IsCancellationRequested) { }
            }
            Assert.EndsWith(" still", await open.AskAsync("still"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Streams_WhileTheDaemonIsKilledAndStartedAgain_GoOn()
    {
        const int Port = 7011;
        // An earlier test's streams stay half-open if they ended while the next test had removed the filters.
        long before = (await Network.A.SettledUsageAsync("1.0"))["OpenFlows"];
        using IDisposable server = Network.B["1.0"].ServeTagged(Port, "1.0");
        using Socket client = await Network.A["1.0"].ConnectAsync(Network.B.Address, Port),
            // The first to a port meets the rules, this one did not.
            second = await Network.A["1.0"].ConnectAsync(Network.B.Address, Port);
        Network.A.Router.Kill();
        await ExchangeAsync(client);
        await ExchangeAsync(second);
        long met = MetRules(Network.A, "tcp");

        Network.A.Restart();
        await Network.A.Router.DoAsync("start " + Network.A.Table("1.0", "1.0", "2.0"));
        await ExchangeAsync(client);
        await ExchangeAsync(second);
        Assert.Equal(before + 2, (await Network.A.UsageAsync("1.0"))["OpenFlows"]);
        await OffloadedNetwork.MeetAsync(Network.A, Network.B);
        await Wait.UntilAsync(
            () => Task.FromResult(Network.A.IsCarried("1.0", Network.B.Address)),
            () => "The kernel does not carry flows after the restart."
        );
        await ExchangeAsync(client);
        Assert.InRange(met, 0, Exchanges / 5);
    }

    private protected static async Task<Socket> ConnectAsync(RoutedNetwork network, int port)
    {
        Socket client = network.A["1.0"].Udp();
        await client.ConnectAsync(network.B.Address, port, SocketsIn.Patience);
        return client;
    }

    private protected static async Task ExchangeAsync(Socket client)
    {
        for (int i = 0; i < Exchanges; i++)
            Assert.EndsWith($" {i}", await client.AskAsync($"{i}"), StringComparison.Ordinal);
    }

    /// <summary>The number of packets from 1.0's guest to other nodes that the rules have counted.</summary>
    private protected static long MetRules(RoutedNode node, string protocol)
    {
        string set = node.Namespace.Run("nft", "list", "set", "ip", NodeRuleScript.Table, OffloadRuleScript.Usage);
        string guest = PrivateAddress.Of(node.Address, 1).ToString();
        return Counter()
            .Matches(set)
            .Where(m => m.Groups[1].Value == guest && m.Groups[2].Value == protocol)
            .Sum(m => long.Parse(m.Groups[3].Value, System.Globalization.CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"([0-9.]+) \. [0-9.]+ \. (tcp|udp) counter packets ([0-9]+)")]
    private static partial Regex Counter();

    /// <summary>A firewall of the operator's own, which drops what is new to it.</summary>
    private sealed class Firewall : IAsyncDisposable
    {
        private readonly RoutedNode _node;
        private readonly CancellationTokenSource _late = new(TimeSpan.FromSeconds(20));

        public Firewall(RoutedNode node, string which)
        {
            _node = node;
            node.Namespace.Run(
                "nft",
                $"table ip operator {{ chain pass {{ type filter hook forward priority 10; {which} counter drop; }}; }}"
            );
        }

        public CancellationToken Patience => _late.Token;

        // nft fails without a word where the daemon changes its rules meanwhile.
        public bool HasDropped()
        {
            string table = _node.Namespace.Run("sh", "-c", "nft list table ip operator || true");
            return table.Contains(" packets ", StringComparison.Ordinal)
                && !table.Contains(" packets 0 ", StringComparison.Ordinal);
        }

        public ValueTask DisposeAsync()
        {
            _node.Namespace.Run("nft", "delete", "table", "ip", "operator");
            _late.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
