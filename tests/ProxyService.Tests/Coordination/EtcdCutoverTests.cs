using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Coordination;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;
using static VersionManager.ProxyService.Tests.Fakes.NodeHarness;

namespace VersionManager.ProxyService.Tests.Coordination;

/// <summary>Two daemons that decide cutovers in a real etcd. The simulation covers races.</summary>
public sealed class EtcdCutoverTests(EtcdCluster etcd) : IClassFixture<EtcdCluster>, IAsyncDisposable
{
    private const string Id = "0123456789abcdef";
    private const string Key = "cutovers/db/10.0.0.1";
    private readonly EtcdStore _store = etcd.Connect(etcd.Settings with { Prefix = $"/{Guid.NewGuid()}" });
    private readonly FakePeers _peers = new();
    private readonly List<NodeHarness> _nodes = [];

    public async ValueTask DisposeAsync()
    {
        foreach (NodeHarness node in _nodes)
            await node.DisposeAsync();
    }

    [Fact]
    public async Task Cutovers_AreDecidedInOneKey()
    {
        await StartAsync(_store, _store);
        await _nodes[0].SwitchAsync(Two, "\"maxPauseMilliseconds\":600000");
        CutoverInfo back = await _nodes[0].SwitchAsync(One, "\"maxPauseMilliseconds\":600000");
        string prefix = _store.Info.Prefix;
        Assert.Equal($"{prefix}{Key}\n{back.Id} committed", await etcd.ControlAsync("get", "--prefix", prefix));
        Assert.All(_nodes, node => Assert.Equal(One.Version, node.Open()));
    }

    [Fact]
    public async Task Plan_ForTheActiveVersion_IsNotNeeded()
    {
        await StartAsync(_store, _store);
        (HttpStatusCode status, byte[] body) = await _nodes[0].SendAsync("POST", "/v1/traffic/db/plan", To(One));
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.False(JsonSerializer.Deserialize(body, ContractsJson.Default.SwitchPlan)!.IsNeeded);
    }

    [Theory]
    [InlineData("open", "aborted The coordinator died.")]
    [InlineData("committed", "committed")]
    public async Task PreparedMember_ThatLosesTheCoordinator_CompletesTheDecision(string before, string after)
    {
        await StartAsync(_store, _store);
        await etcd.ControlAsync("put", _store.Info.Prefix + Key, $"{Id} {before}");
        await LeaveInDoubtAsync();
        await _nodes[1].UntilOpenAsync(before == "open" ? One : Two);
        Assert.Equal($"{Id} {after}", (await _store.ReadAsync(Key, Cancellation)).Value);
    }

    [Fact]
    public async Task LostDecision_IsNotGuessed_AndCannotBeOverriddenWhileAMemberUsesEtcd()
    {
        await StartAsync(null, _store);
        await LeaveInDoubtAsync();
        await _nodes[1].UntilAsync(() => _nodes[1].Get<StatusBoard>().Of("db").Failures.ContainsKey(SharedDecisions.Work));
        Assert.Contains("no longer has the record", _nodes[1].Traffic().Reason, StringComparison.Ordinal);
        await AssertRefusedAsync(SwitchPath, "is decided in etcd");
        Assert.All(_nodes, node => Assert.True(node.Traffic().IsPaused));
    }

    [Fact]
    public async Task LostDecision_IsCommittedByTheOperator_OnceNoMemberUsesEtcd()
    {
        await StartAsync(null, null);
        await LeaveInDoubtAsync();
        await _nodes[0].SwitchAsync(Two);
        await Task.WhenAll(_nodes.Select(node => node.UntilOpenAsync(Two)));
    }

    [Fact]
    public async Task LostDecision_AfterRestartsWithoutEtcd_WaitsForTheOperator()
    {
        await StartAsync(_store, _store);
        await LeaveInDoubtAsync();
        for (int index = 0; index < _nodes.Count; index++)
        {
            // The new daemon has no coordinator, as after Install-VmNode -NoCoordinator.
            await using NodeHarness old = _nodes[index];
            _nodes[index] = await old.KilledAndStartedAgainAsync();
        }
        foreach (NodeHarness node in _nodes)
            await node.UntilAsync(() => node.Get<StatusBoard>().Of("db").Failures.ContainsKey(SharedDecisions.Work));
        Assert.All(_nodes, node => Assert.True(node.Traffic().IsPaused));

        Assert.Equal(Id, (await _nodes[0].SwitchAsync(Two)).Id);
        await Task.WhenAll(_nodes.Select(node => node.UntilOpenAsync(Two)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Members_WithDifferentSettings_RefuseBeforeAnythingChanges(bool hasOtherPrefix)
    {
        await StartAsync(hasOtherPrefix ? etcd.Connect() : null, _store);
        await AssertRefusedAsync(SwitchPath, "different coordinator settings");
        Assert.All(_nodes, node => Assert.Null(node.Traffic().Cutover));
    }

    [Fact]
    public async Task Members_WithDifferentClusters_FailTheChecks()
    {
        await using var other = new EtcdCluster();
        await other.InitializeAsync();
        await StartAsync(etcd.Connect(), other.Connect());
        await AssertRefusedAsync("/v1/traffic/db/plan", "different coordinator settings");
    }

    [Fact]
    public async Task Application_ThatIsTheCoordinator_IsRefused_AlsoThroughAnotherEndpoint()
    {
        await using var own = new EtcdCluster();
        await own.InitializeAsync();
        int leader = await own.FindLeaderAsync();
        int follower = (leader + 1) % 3;
        // An application cannot register a port while a program of the host has it.
        await own.KillAsync(follower);
        EtcdStore first = own.Connect(own.Settings with { Endpoints = [own.Settings.Endpoints[leader]] });
        await StartAsync(first, first);
        var port = new ManagedPort(TransportProtocol.Tcp, new Uri(own.Settings.Endpoints[follower]).Port);
        _nodes[1].Ports.Register("db", null, port, default);
        await AssertRefusedAsync("/v1/traffic/db/plan", "is the fleet's etcd coordinator");
    }

    private async Task AssertRefusedAsync(string path, string expected) =>
        Assert.Contains(expected, (await _nodes[0].RefusalAsync("POST", path, To(Two))).Title, StringComparison.Ordinal);

    private async Task StartAsync(params EtcdStore?[] stores)
    {
        foreach (EtcdStore? store in stores)
        {
            string address = $"10.0.0.{_nodes.Count + 1}";
            _nodes.Add(await NodeHarness.StartAsync(_peers, address, configure: parts => parts with { Coordinator = store }));
        }
        foreach (NodeHarness node in _nodes)
        {
            await node.SendAsync("POST", "/v1/traffic/db/members", """{"members":["10.0.0.1","10.0.0.2"]}""");
            await node.RunBothAsync(manifest => manifest with { Clustered = true });
        }
    }

    // Both members are prepared, and the first one, which coordinates, does nothing more.
    private async Task LeaveInDoubtAsync()
    {
        string[] members = ["10.0.0.1", "10.0.0.2"];
        var cutover = new Cutover(Id, One.Version, Two.Version, members[0], members, [], 1, true, false, 1000, default)
        {
            Store = new DecisionStore((await _store.ReadAsync(Key, Cancellation)).ClusterId, _store.Info.Prefix),
        };
        foreach (NodeHarness node in _nodes)
        {
            node.Get<VersionTable>().Apply("db", new TrafficEvent.Joined(cutover, IsCoordinator: node == _nodes[0]));
            foreach (CutoverStage stage in Enum.GetValues<CutoverStage>())
                node.Get<VersionTable>().Apply("db", new TrafficEvent.Advanced(Id, stage));
        }
        await _nodes[1].UntilAsync(() => _nodes[1].Open() is null);
        _nodes[1].Get<VersionTable>().Apply("db", new TrafficEvent.GaveUp(Id, "The coordinator died."));
    }
}
