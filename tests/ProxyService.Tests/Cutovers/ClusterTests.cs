using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Cutovers;

/// <summary>Cutovers of three members. The simulation covers faults during two-phase commit.</summary>
public sealed class ClusterTests : IAsyncLifetime
{
    private const string IncludeThird = "\"include\":[\"10.0.0.3\"]";
    private const string ExcludeThird = "\"exclude\":[\"10.0.0.3\"]";
    private static readonly string[] Addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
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

    [Theory]
    [InlineData(0, CutoverState.Committed)]
    [InlineData(1, CutoverState.Aborted)]
    public async Task Coordinator_HasTheRecordsOfOtherMembers(int status, CutoverState state)
    {
        const string Report = """{"verification":{"items":7}}""";
        // A failure cancels the hooks of the other members, so only one reports then.
        foreach (NodeHarness node in _nodes.Skip(2 * status))
            node.Guests.Hook = (_, command) => command.Environment["VM_PHASE"] == "verify" ? new(status, Report) : new(0, "");
        CutoverInfo cutover = await _nodes[1].SwitchAsync(Two);
        Assert.Equal(state, cutover.State);
        Assert.Equal(Addresses.Skip(2 * status), cutover.Verification!.Select(record => record.Member));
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
    public async Task ExcludedMember_ThatCannotResetItsClients_AbortsTheCutover()
    {
        _nodes[2].DataPath.Before = call =>
        {
            if (call == "disconnect 1.0")
                throw new IOException("conntrack is unavailable");
        };
        await AssertExclusionFailsAsync("conntrack is unavailable");
    }

    [Fact]
    public async Task ExcludedMember_WhoseDeactivateHookFails_AbortsTheCutover()
    {
        _nodes[2].RecordHooks("deactivate");
        await AssertExclusionFailsAsync("The deactivate hook");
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

    [Theory]
    [InlineData("2.0", "\"exclude\":[\"10.0.0.1\"]", "cannot coordinate")]
    [InlineData("2.0", IncludeThird, "cannot be included while the version changes")]
    public async Task Switch_WithImpossibleMembers_IsRefused(string version, string members, string reason) =>
        await AssertRefusedAsync(_nodes[0], $$"""{"version":"{{version}}",{{members}}}""", reason);

    [Fact]
    public async Task Include_WithoutACopy_NeedsAcceptDataLoss()
    {
        await _nodes[0].SwitchAsync(Two, ExcludeThird);
        await AssertRefusedAsync(_nodes[0], To(Two, IncludeThird + ",\"skipMigration\":true"), "Nothing is copied to 10.0.0.3");
    }

    [Fact]
    public async Task Switch_WhileAMemberIsInAnotherCutover_IsRefused()
    {
        Apply(_nodes[2], new TrafficEvent.Joined(Proposal("10.0.0.3", "10.0.0.2"), IsCoordinator: true));
        await AssertRefusedAsync(_nodes[0], To(Two), "Another cutover is running on 10.0.0.3");
    }

    [Fact]
    public async Task Switch_WhileAMemberHasAnotherVersionActive_IsRefused()
    {
        // The third node was never part of the cluster, and started with 2.0.
        await using NodeHarness other = await NodeHarness.StartAsync(_peers, "10.0.0.3");
        await other.RunAsync(Release(Two));
        await AssertRefusedAsync(_nodes[0], To(Two), "1.0 is not the active version on 10.0.0.3");
    }

    [Fact]
    public async Task Member_WhoseCoordinatorIsUnreachable_GivesUp()
    {
        _peers.Leave(_nodes[0].Address);
        Apply(_nodes[1], new TrafficEvent.Joined(Proposal(Addresses), IsCoordinator: false));
        await _nodes[1]
            .UntilAsync(() =>
            {
                _nodes[1].Clock.Advance(TimeSpan.FromMilliseconds(250));
                return _nodes[1].Traffic().Cutover!.Reason == "10.0.0.1 became unreachable.";
            });
    }

    [Fact]
    public async Task Takeover_OfPreparedMembers_NeedsTheLostCoordinatorExcluded()
    {
        _peers.Leave(_nodes[0].Address);
        Prepare(_nodes[1], Proposal(Addresses));
        Prepare(_nodes[2], Proposal(Addresses));
        await AssertRefusedAsync(_nodes[1], To(One, "\"exclude\":[\"10.0.0.1\"]"), "is not decided yet");
        await _nodes[1].SwitchAsync(Two, "\"exclude\":[\"10.0.0.1\"]");
        await _nodes[2].UntilOpenAsync(Two);
    }

    [Fact]
    public async Task Takeover_WithASecondMemberMissing_NeedsAcceptDataLoss()
    {
        const string Missing = "\"exclude\":[\"10.0.0.4\",\"10.0.0.5\"]";
        foreach (NodeHarness node in _nodes)
            Prepare(node, Proposal(["10.0.0.4", "10.0.0.5", .. Addresses]));
        await AssertRefusedAsync(_nodes[0], To(Two, Missing), "may have aborted and accepted more writes");
        await _nodes[0].SwitchAsync(Two, Missing + ",\"acceptDataLoss\":true");
        await _nodes[2].UntilOpenAsync(Two);
    }

    [Fact]
    public async Task Member_ThatBecomesUnreachableInTheCutover_IsNamedInItsResult()
    {
        _nodes[2].Guests.During = (command, _) =>
        {
            if (command.Environment["VM_PHASE"] == "verify")
                _peers.Leave(_nodes[2].Address);
            return Task.CompletedTask;
        };
        Assert.StartsWith("10.0.0.3: It is unreachable.", (await _nodes[0].SwitchAsync(Two)).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plan_WhoseCheckHangsOnAMember_NamesIt()
    {
        TaskCompletionSource reached = new();
        _nodes[0].Guests.Before = (_, _, token) => Task.Delay(reached.TrySetResult() ? Timeout.Infinite : 0, token);
        Task<Problem> planning = _nodes[0].RefusalAsync("POST", "/v1/traffic/db/plan", To(Two));
        await reached.Task.WaitAsync(NodeHarness.Patience, NodeHarness.Cancellation);
        _nodes[0].Clock.Advance(TimeSpan.FromMinutes(6));
        Assert.Equal("10.0.0.1 did not finish its checks.", (await planning).Title);
    }

    [Fact]
    public async Task CopyOnly_ContinuedOnItsCoordinator_SwitchesAllWithTheNewLimit()
    {
        Problem excluding = await _nodes[1].RefusalAsync("POST", CopyPath, To(Two, ExcludeThird));
        Assert.Equal("-CopyOnly cannot change the members.", excluding.Title);
        CutoverInfo copy = await _nodes[1].CopyAsync(Two);
        await _nodes[0].UntilAsync(() => _nodes.All(node => node.Traffic().Cutover!.IsWaiting));
        await AssertRefusedAsync(_nodes[0], To(Two), "10.0.0.2 coordinates the copy");
        await AssertRefusedAsync(_nodes[1], To(Two, ExcludeThird), "cannot change its members");
        await _nodes[1].SendAsync("POST", "/v1/traffic/db/plan", To(Two));
        Assert.All(_nodes, node => Assert.Equal(One.Version, node.Open()));

        ConcurrentQueue<string> seen = new();
        _nodes[2].Guests.Hook = (_, command) =>
        {
            if (command.Environment["VM_PHASE"] is "check" or "verify")
                seen.Enqueue($"{command.Environment["VM_CUTOVER_ID"]} {command.Environment["VM_MAX_PAUSE_MS"]}");
            return new(0, "");
        };
        await _nodes[1].SwitchAsync(Two, "\"maxPauseMilliseconds\":54321");
        Assert.Equal([$"{copy.Id} 54321", $"{copy.Id} 54321"], seen);
        Assert.All(_nodes, node => Assert.Equal(Two.Version, node.Open()));
    }

    [Fact]
    public async Task CopyOnly_CancelledOnAnyMember_AbortsOnAll()
    {
        await _nodes[0].CopyAsync(Two);
        await _nodes[2].SendAsync("DELETE", SwitchPath);
        await _nodes[0].UntilAsync(() => _nodes.All(node => node.Traffic().Cutover!.State == CutoverState.Aborted));
        Assert.All(_nodes, node => Assert.Equal(One.Version, node.Open()));
    }

    private static void Apply(NodeHarness node, TrafficEvent happened) => node.Get<VersionTable>().Apply("db", happened);

    private static void Prepare(NodeHarness node, Cutover cutover)
    {
        Apply(node, new TrafficEvent.Joined(cutover, IsCoordinator: false));
        foreach (CutoverStage stage in Enum.GetValues<CutoverStage>()[1..])
            Apply(node, new TrafficEvent.Advanced(cutover.Id, stage));
    }

    private static async Task AssertRefusedAsync(NodeHarness node, string body, string reason) =>
        Assert.Contains(reason, (await node.RefusalAsync("POST", SwitchPath, body)).Title, StringComparison.Ordinal);

    private async Task AssertExclusionFailsAsync(string error)
    {
        string? reason = (await _nodes[0].SwitchAsync(Two, ExcludeThird)).Reason;
        Assert.StartsWith("10.0.0.3 is excluded, but may still accept writes.", reason, StringComparison.Ordinal);
        Assert.Contains(error, reason, StringComparison.Ordinal);
        Assert.All(_nodes[..2], node => Assert.Equal(One.Version, node.Open()));
    }
}
