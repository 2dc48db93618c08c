using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Cutovers;

/// <summary>Cutovers that do not start on one node, and the reasons that they give.</summary>
public sealed class CutoverRefusalTests : IAsyncLifetime
{
    private static readonly ReleaseKey Three = Two with { Version = new Version(3, 0) };
    private NodeHarness _node = null!;

    public async ValueTask InitializeAsync() => _node = await NodeHarness.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("""{"version":"9.0"}""", "is not on this node")]
    [InlineData("""{"version":"3.0"}""", "is not running on 10.0.0.1")]
    [InlineData("""{"version":"2.0","maxPauseMilliseconds":0}""", "The pause limit is 0 ms")]
    [InlineData("""{"version":"2.0","maxPauseMilliseconds":3600001}""", "The pause limit is 3600001 ms")]
    [InlineData("""{"version":"2.0","exclude":["10.0.0.2"]}""", "is not clustered")]
    [InlineData("""{"version":"2.0","include":["10.0.0.2"]}""", "is not clustered")]
    public async Task Switch_WithAnInvalidRequest_SaysWhy(string body, string reason)
    {
        await _node.RunBothAsync();
        await _node.PublishAsync(Release(Three), start: false);
        await AssertRefusedAsync(body, reason);
    }

    [Fact]
    public async Task Switch_WithoutTheStrategy_IsRefused()
    {
        await _node.RunAsync(Release(One, WithoutStrategy));
        await AssertRefusedAsync(To(One), "does not use the cutover strategy");
    }

    [Fact]
    public async Task Switch_WithoutAMigrateHook_NeedsDataLossAccepted()
    {
        await _node.RunBothAsync(manifest =>
            manifest with
            {
                Migration = null,
                Hooks = new() { Deactivate = ["/deactivate"] },
            }
        );
        await AssertRefusedAsync(To(Two), "has no migrate hook");
    }

    [Fact]
    public async Task Switch_FromAVersionThatIsDown_NeedsDataLossAccepted()
    {
        await _node.RunBothAsync();
        _node.Get<VersionTable>().SetNotRunning(One, "it was killed.");
        await AssertRefusedAsync(To(Two), "so its writes cannot be copied");
    }

    [Theory]
    [InlineData(SwitchPath)]
    [InlineData("/v1/traffic/db/plan")]
    public async Task Cutover_WhoseCopyDoesNotFit_CopiesNothing(string path)
    {
        await _node.RunBothAsync();
        DirectoryInfo state = Directory.CreateDirectory(_node.Data.StorageOf(One).Location(0));
        await using (FileStream sparse = File.Create(Path.Combine(state.FullName, "data")))
            sparse.SetLength(new DriveInfo(_node.Root).TotalSize);
        var hooks = _node.RecordHooks();
        string? reason =
            path == SwitchPath ? (await _node.SwitchAsync(Two)).Reason : (await _node.RefusalAsync("POST", path, To(Two))).Title;
        Assert.Contains("MB available", reason, StringComparison.Ordinal);
        Assert.DoesNotContain(hooks, hook => hook.Contains("/migrate", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false, "Resume-AppRollout")]
    [InlineData(true, "too slow")]
    public async Task Cutover_ThatARolloutHasNotReached_IsRefused(bool hasFailed, string advice)
    {
        await _node.RunBothAsync();
        VersionTable versions = _node.Get<VersionTable>();
        versions.Apply(
            "db",
            new TrafficEvent.RolloutChanged(new("r", Two.Version, MemberStage.Standby, RolloutState.Running, []))
        );
        if (hasFailed)
            versions.Apply("db", new TrafficEvent.CanaryFailed("r", "too slow"));
        Problem problem = await _node.RefusalAsync("POST", "/v1/traffic/db/plan", To(Two));
        Assert.Contains(advice, problem.Title, StringComparison.Ordinal);
        Assert.Equal("A rollout controls it.", Obstacle(Two));
    }

    [Theory]
    [InlineData(null, "Its release has no strategy")]
    [InlineData(ReleaseStrategy.Single, "Its strategy is single")]
    public async Task Release_OfAnotherStrategy_WaitsForTheOperator(ReleaseStrategy? strategy, string reason)
    {
        await _node.RunAsync(Release(One));
        await _node.PublishAsync(Release(Two, manifest => WithoutStrategy(manifest) with { Strategy = strategy }), start: false);
        Assert.StartsWith(reason, Obstacle(Two), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancel_BeforeTheCutoverStarts_LeavesItToTheOperator()
    {
        await _node.RunBothAsync();
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync("DELETE", "/v1/upgrades/db/2.0")).Status);
        Assert.Equal(0, _node.Get<VersionTable>().View.TrafficOf("db").AttemptsLeft[Two.Version]);
        Assert.True(await _node.ShownUpgradeAsync() is { State: UpgradeState.Waiting, AwaitsOperator: true });
        Assert.Equal(ProblemCode.NotFound, (await _node.RefusalAsync("DELETE", "/v1/traffic/db/switch")).Code);
    }

    [Fact]
    public async Task Plan_WithoutACopyAfterAnAbort_WarnsOfPartialData()
    {
        await _node.RunBothAsync();
        _node.RecordHooks("precopy");
        await _node.SwitchAsync(Two);
        (_, byte[] body) = await _node.SendAsync(
            "POST",
            "/v1/traffic/db/plan",
            To(Two, "\"skipMigration\":true,\"acceptDataLoss\":true")
        );
        Assert.Contains(
            "only part of its data",
            JsonSerializer.Deserialize(body, ContractsJson.Default.SwitchPlan)!.Notes[^1],
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(false, "have just changed")]
    [InlineData(true, "Another cutover")]
    public async Task Join_OfACutoverThatNoLongerFits_IsRefused(bool isBusy, string reason)
    {
        await _node.RunBothAsync();
        if (isBusy)
            _node.Get<VersionTable>().Apply("db", new TrafficEvent.Joined(Proposal() with { Id = "other" }, true));
        await using LocalMember member = _node.Get<CreateMember>()("db", Proposal() with { From = Three.Version });
        RefusalException error = await Assert.ThrowsAsync<RefusalException>(() => member.JoinAsync(NodeHarness.Cancellation));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(CutoverPhase.Prepare)]
    [InlineData(CutoverPhase.Commit)]
    public async Task Phase_BeforeTheFence_IsRefused(CutoverPhase phase)
    {
        await _node.RunBothAsync();
        await using LocalMember member = _node.Get<CreateMember>()("db", Proposal());
        RefusalException error = await Assert.ThrowsAsync<RefusalException>(() =>
            member.RunAsync(phase, NodeHarness.Cancellation)
        );
        Assert.Equal(("The phases arrived out of order.", One.Version), (error.Title, _node.Open()));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("../db")]
    public void Peer_WithoutAValidApplication_IsRefused(string? application) =>
        Assert.Equal(
            StreamStatus.Malformed,
            _node.DataPath.Streams.Check(new(IPAddress.Loopback, TrafficMessage.Purpose, application, null)).Status
        );

    private string? Obstacle(ReleaseKey key) =>
        _node.Get<CutoverObstacles>().FindObstacle(key, _node.Get<VersionTable>().View.TrafficOf("db"));

    private async Task AssertRefusedAsync(string body, string reason)
    {
        Assert.Contains(reason, (await _node.RefusalAsync("POST", SwitchPath, body)).Title, StringComparison.Ordinal);
        Assert.Null(_node.Traffic().Cutover);
    }
}
