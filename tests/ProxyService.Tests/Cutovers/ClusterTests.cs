using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Daemon;
using VersionManager.ProxyService.Tests.Fakes;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Cutovers;

/// <summary>Cutovers of three members. The simulation covers faults during two-phase commit.</summary>
public sealed class ClusterTests : IAsyncLifetime
{
    private const string IncludeThird = "\"include\":[\"10.0.0.3\"]";
    private const string ExcludeThird = "\"exclude\":[\"10.0.0.3\"]";
    private readonly FakePeers _peers = new();
    private readonly List<NodeHarness> _nodes = [];

    public async ValueTask InitializeAsync()
    {
        for (int number = 1; number <= 3; number++)
            _nodes.Add(await NodeHarness.StartAsync(_peers, $"10.0.0.{number}"));
        foreach (NodeHarness node in _nodes)
        {
            await node.SendAsync("POST", "/v1/traffic/db/members", """{"members":["10.0.0.1","10.0.0.2","10.0.0.3"]}""");
            await node.RunBothAsync(manifest =>
                manifest with
                {
                    Clustered = true,
                    Migration = manifest.Migration! with { OncePerFleet = ["migrate"] },
                }
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeHarness node in _nodes)
            await node.DisposeAsync();
    }

    [Fact]
    public async Task OncePerFleetHook_RunsOnTheCoordinator_WhileAllMembersAreFenced()
    {
        ConcurrentQueue<string> seen = new();
        foreach (NodeHarness node in _nodes)
        {
            node.Guests.During = (command, _) =>
            {
                if (command.Environment["VM_PHASE"] == "final")
                    seen.Enqueue(
                        $"{node.Address} of {command.Environment["VM_MEMBERS"]}, {_nodes.Count(other => other.Open() is null)} held"
                    );
                return Task.CompletedTask;
            };
        }
        await _nodes[1].SwitchAsync(Two);
        Assert.Equal(["10.0.0.2 of 10.0.0.1 10.0.0.2 10.0.0.3, 3 held"], seen);
        Assert.All(_nodes, node => Assert.Equal(Two.Version, node.Open()));
    }

    [Fact]
    public async Task Hook_ThatFailsOnOneMember_SwitchesNone()
    {
        _nodes[2].RecordHooks("verify");
        Assert.StartsWith("10.0.0.3: The verify hook", (await _nodes[0].SwitchAsync(Two)).Reason, StringComparison.Ordinal);
        Assert.All(_nodes, node => Assert.Equal(One.Version, node.Open()));
    }

    [Fact]
    public async Task UnreachableMember_BlocksUntilExcluded_AndStaysClosedUntilIncluded()
    {
        _peers.Leave(_nodes[2].Address);
        Assert.Contains(
            "Unreachable: 10.0.0.3",
            (await _nodes[0].RefusalAsync("POST", SwitchPath, To(Two))).Title,
            StringComparison.Ordinal
        );
        await _nodes[0].SwitchAsync(Two, ExcludeThird);

        await using NodeHarness back = await _nodes[2].KilledAndStartedAgainAsync();
        Assert.Null(back.Open());
        await back.UntilAsync(() => back.Traffic().Reason?.Contains("-Include 10.0.0.3", StringComparison.Ordinal) == true);
        Assert.Null(back.Open());

        await _nodes[0].SwitchAsync(Two, IncludeThird);
        Assert.Equal(Two.Version, back.Open());
    }

    [Fact]
    public async Task ExcludedMember_ThatIsReachable_ClosesItself()
    {
        await _nodes[0].SwitchAsync(Two, ExcludeThird);
        Assert.Equal([Two.Version, Two.Version, null], _nodes.Select(node => node.Open()));
    }

    [Fact]
    public async Task RejoinHook_RunsOnTheExcludedMemberOnly_AndKeepsItClosedIfItFails()
    {
        await _nodes[0].SwitchAsync(Two, ExcludeThird);
        foreach (NodeHarness node in _nodes)
            node.RecordHooks("rejoin");
        CutoverInfo failed = await _nodes[0].SwitchAsync(Two, IncludeThird);
        Assert.StartsWith("10.0.0.3: The rejoin hook", failed.Reason, StringComparison.Ordinal);
        Assert.Equal([Two.Version, Two.Version, null], _nodes.Select(node => node.Open()));

        var hooks = _nodes[2].RecordHooks();
        await _nodes[0].SwitchAsync(Two, IncludeThird);
        Assert.Contains("2.0 /rejoin rejoin held", hooks);
        Assert.Equal(Two.Version, _nodes[2].Open());
    }

    [Fact]
    public async Task Include_WithoutARejoinHook_NeedsAcceptDataLoss()
    {
        await _nodes[0].SwitchAsync(One, ExcludeThird);
        await _nodes[2].UntilAsync(() => _nodes[2].Traffic().Excluded.Count == 1);
        Problem problem = await _nodes[0].RefusalAsync("POST", SwitchPath, To(One, IncludeThird));
        Assert.Contains("no rejoin hook", problem.Title, StringComparison.Ordinal);
        Assert.Null(_nodes[2].Open());

        await _nodes[0].SwitchAsync(One, IncludeThird + ",\"acceptDataLoss\":true");
        Assert.Equal(One.Version, _nodes[2].Open());
    }

    [Fact]
    public async Task Majority_CannotBeExcluded()
    {
        Problem problem = await _nodes[0].RefusalAsync("POST", SwitchPath, To(Two, "\"exclude\":[\"10.0.0.2\",\"10.0.0.3\"]"));
        Assert.Contains("At least half", problem.Title, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_WithAnOlderDaemon_BlocksBeforeAnythingChanges()
    {
        _peers.Join(_nodes[2].Address, new PeerPurposes { Handlers = { [MarkMessage.Purpose] = _nodes[2].DataPath.Streams } });
        Assert.Contains(
            "10.0.0.3 does not support",
            (await _nodes[0].RefusalAsync("POST", SwitchPath, To(Two))).Title,
            StringComparison.Ordinal
        );
        Assert.All(_nodes, node => Assert.Null(node.Traffic().Cutover));
    }
}
