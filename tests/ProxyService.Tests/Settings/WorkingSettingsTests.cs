using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Tests.Settings;

/// <summary>Pending settings, and their rollback.</summary>
public sealed class WorkingSettingsTests
{
    private const string Id = "0123456789abcdef";

    private static readonly TestRelease One = Release("1.0"),
        Two = Release("2.0");

    [Fact]
    public async Task Change_IsPendingAcrossDaemonRestarts_UntilTheApplicationRestarts()
    {
        await using NodeHarness first = await ServingAsync();
        Assert.Null(first.Version(One.Key)!.PendingSettings);
        Set(first, "DB", "new");
        first.Get<SettingStore>().Remove("web", "ZONE");

        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        Assert.Equal(["DB", "ZONE"], node.Version(One.Key)!.PendingSettings);
        SettingInfo db = Assert.Single(await node.GetAsync("/v1/settings", ContractsJson.Default.IReadOnlyListSettingInfo));
        Assert.Equal([One.Key.Version], db.PendingIn);
        Set(node, "DB", "good");
        Assert.Equal(["ZONE"], node.Version(One.Key)!.PendingSettings);

        await CrashAsync(node);
        Assert.Null(node.Version(One.Key)!.PendingSettings);
    }

    [Theory]
    [InlineData(MemberStage.Waiting)]
    [InlineData(MemberStage.Promoted)]
    public async Task Rollback_RestoresOnce_HoweverLongTheRejectedVersionServed(MemberStage stage)
    {
        await using NodeHarness first = await ServingAsync();
        Set(first, "DB", "bad");
        Set(first, "EXTRA", "added");
        await RollOutAsync(first, stage);
        await first.PassAsync(TimeSpan.FromMinutes(2));
        first.Get<SettingStore>().Remove("web", "ZONE");

        RolloutStatus status = await PutAsync(first, stage, RolloutState.RolledBack);

        Assert.Equal(["DB", "EXTRA", "ZONE"], status.RestoredSettings);
        Assert.Equal("DB=good ZONE=west", Current(first));
        Assert.Null(first.Version(One.Key)!.PendingSettings);
        Set(first, "DB", "corrected");
        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        Assert.Equal("DB=corrected ZONE=west", Current(node));
    }

    [Fact]
    public async Task Failure_OnThisNode_RestoresWithoutAnOperator_AndReapplyRepeatsTheChanges()
    {
        await using NodeHarness node = await ServingAsync();
        SettingStore store = node.Get<SettingStore>();
        Set(node, "DB", "rotated");
        store.Remove("web", "ZONE");
        await RollOutAsync(node, MemberStage.Promoted);

        node.Get<VersionTable>().Apply("web", new TrafficEvent.CanaryFailed(Id, "too slow"));
        Assert.Equal("DB=good ZONE=west", Current(node));

        store.Reapply("web", "DB");
        store.Reapply("web", "ZONE");
        Assert.Empty(node.Get<WorkingSettings>().Restore("web"));
        Assert.Equal("DB=rotated", Current(node));
        Assert.Equal(ProblemCode.NotFound, (await node.RefusalAsync("POST", "/v1/settings/web/DB/reapply")).Code);
    }

    [Fact]
    public async Task Restore_AfterAChangeWithoutRollback_GoesBackOnlyToThat()
    {
        await using NodeHarness node = await ServingAsync();
        node.Get<SettingStore>().Set("web", "DB", new SetSettingRequest("rotated") { NoRollback = true });
        await node.PassAsync(TimeSpan.FromMinutes(2));
        Set(node, "DB", "bad");

        Assert.Equal(["DB"], node.Get<WorkingSettings>().Restore("web"));
        Assert.Equal("DB=rotated ZONE=west", Current(node));
    }

    [Theory]
    [InlineData(0, "good")]
    [InlineData(2, "new")]
    public async Task Restore_AfterARestart_KeepsWhatHasServedForAMinute(int minutes, string expected)
    {
        await using NodeHarness node = await ServingAsync();
        Set(node, "DB", "new");
        await CrashAsync(node);
        await node.PassAsync(TimeSpan.FromMinutes(minutes));
        await node.UntilAsync(() => minutes == 0 || node.Get<SettingStore>().HistoryOf("web")!.Working is null);

        node.Get<WorkingSettings>().Restore("web");

        Assert.Equal($"DB={expected} ZONE=west", Current(node));
    }

    [Fact]
    public async Task Completion_MakesTheSettingsWorking()
    {
        await using NodeHarness node = await ServingAsync();
        Set(node, "DB", "new");
        await RollOutAsync(node, MemberStage.Promoted);
        await PutAsync(node, MemberStage.Promoted, RolloutState.Completed);

        Assert.Empty(node.Get<WorkingSettings>().Restore("web"));
        Assert.Equal(["DB"], node.Version(One.Key)!.PendingSettings);
    }

    [Fact]
    public async Task Rollback_OfAFirstDeployment_KeepsTheSettings()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        Set(node, "DB", "first");
        await RollOutAsync(node, MemberStage.Promoted);
        Set(node, "ZONE", "west");

        Assert.Null((await PutAsync(node, MemberStage.Promoted, RolloutState.RolledBack)).RestoredSettings);
        Assert.Equal("DB=first ZONE=west", Current(node));
    }

    [Fact]
    public async Task Secrets_ThatAreKept_StayRedactedAndHidden()
    {
        await using NodeHarness node = await ServingAsync();
        Set(node, "ZONE", "west");
        for (int i = 0; i < 40; i++)
            Set(node, "DB", $"secret-{i}");
        Assert.Equal("*** ***", node.Get<SettingStore>().RedactorOf("web").Redact("good secret-39"));

        node.Get<WorkingSettings>().Restore("web");

        Assert.Equal("*** ***", node.Get<SettingStore>().RedactorOf("web").Redact("good secret-39"));
        Assert.All(node.Get<SettingStore>().All, setting => Assert.Null(setting.Value));
    }

    [Fact]
    public async Task Checkpoint_OfAnInterruptedDeployment_RestoresOnlyWhatTheFileOwns()
    {
        await using NodeHarness first = await ServingAsync();
        await BeginDeploymentAsync(first);
        Set(first, "EXTRA", "added");
        Set(first, "ZONE", "by hand");
        first.Get<SettingStore>().Set("web", "KEY", new SetSettingRequest("rotated") { NoRollback = true });
        await CrashAsync(first);
        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        await BeginDeploymentAsync(node);

        await node.SendAsync("POST", "/v1/deployments/web/restore");

        Assert.Equal("DB=good KEY=rotated ZONE=by hand", Current(node));
        Assert.Equal(["DB", "EXTRA"], node.Version(One.Key)!.PendingSettings);
        Assert.Empty(node.Get<SettingStore>().Gateways);
        DeploymentInfo info = await node.GetAsync("/v1/deployments/web?salt=s", ContractsJson.Default.DeploymentInfo);
        Assert.Equal((false, SettingRules.Digest("s", "good")), (info.HasCheckpoint, info.Digests["DB"]));
        Assert.Equal(["EXTRA"], info.Record!.Settings.Concat(info.Record.Gateway));
    }

    [Theory]
    [InlineData(RolloutState.RolledBack, 0)]
    [InlineData(RolloutState.Completed, 1)]
    public async Task Checkpoint_EndsWithTheNextRollout_AndARollbackRestoresTheGateway(RolloutState end, int proxies)
    {
        await using NodeHarness node = await ServingAsync();
        SettingStore store = node.Get<SettingStore>();
        await BeginDeploymentAsync(node);
        await RollOutAsync(node, MemberStage.Promoted);

        await PutAsync(node, MemberStage.Promoted, end);
        await node.UntilAsync(() => store.HistoryOf("web")!.Checkpoint is null);

        Assert.Equal(proxies, store.GatewayOf("web").TrustedProxies.Count);
        await BeginDeploymentAsync(node);
        await node.SendAsync("PUT", "/v1/deployments/web", Deployment(checkpoint: "false"));
        Assert.Single(store.GatewayOf("web").TrustedProxies);
    }

    [Fact]
    public async Task DeploymentRecord_WithANull_IsRefused()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();

        Assert.Equal(
            ProblemCode.InvalidRequest,
            (await node.RefusalAsync("PUT", "/v1/deployments/web", Deployment(hosts: "null"))).Code
        );
    }

    private static string Deployment(string checkpoint = "true", string hosts = "") =>
        $$"""
            {"record":{"id":"1","file":"f","settings":["DB","EXTRA","KEY"],"gateway":["TrustedProxy"],"hosts":[{{hosts}}]},
             "checkpoint":{{checkpoint}}}
            """;

    private static async Task BeginDeploymentAsync(NodeHarness node)
    {
        await node.SendAsync("PUT", "/v1/deployments/web", Deployment());
        Set(node, "DB", "new");
        node.Get<SettingStore>().SetGateway(new("web", ["10.0.0.5"]));
    }

    private static TestRelease Release(string version) =>
        WebRelease.Of(version, manifest => manifest with { Strategy = ReleaseStrategy.Single });

    private static async Task<NodeHarness> ServingAsync()
    {
        NodeHarness node = await NodeHarness.StartAsync();
        Set(node, "DB", "good");
        node.Get<SettingStore>().Set("web", "ZONE", new SetSettingRequest("west"));
        await node.RunAsync(One);
        return node;
    }

    private static void Set(NodeHarness node, string name, string secret) =>
        node.Get<SettingStore>().Set("web", name, new SetSettingRequest(secret, IsSecret: true));

    private static string Current(NodeHarness node) =>
        string.Join(' ', node.Get<SettingStore>().Of("web").Select(s => $"{s.Name}={s.Value}").Order(StringComparer.Ordinal));

    private static async Task CrashAsync(NodeHarness node)
    {
        int boots = node.Guests.Boots;
        node.Guests.End(One.Key, "killed");
        await node.UntilAsync(() => node.Guests.Boots > boots && node.Version(One.Key)!.State == AppVersionState.Running);
    }

    private static async Task RollOutAsync(NodeHarness node, MemberStage stage)
    {
        await node.PublishAsync(Two, start: false);
        await PutAsync(node, stage, RolloutState.Running);
        await node.UntilAsync(() => stage == MemberStage.Waiting || node.Get<VersionTable>().View.IsDefault(Two.Key));
    }

    private static async Task<RolloutStatus> PutAsync(NodeHarness node, MemberStage stage, RolloutState state)
    {
        var record = new RolloutRecord("web", Id, 1, Two.Key.Version, 0, state, [new("n1", $"{node.Address}", stage)], new())
        {
            Revision = (int)state,
        };
        (HttpStatusCode status, byte[] body) = await node.SendAsync(
            "PUT",
            "/v1/rollouts/web",
            JsonSerializer.Serialize(RolloutEnvelope.Of(record), ContractsJson.Default.RolloutEnvelope)
        );
        Assert.Equal(HttpStatusCode.OK, status);
        return JsonSerializer.Deserialize(body, ContractsJson.Default.RolloutStatus)!;
    }
}
