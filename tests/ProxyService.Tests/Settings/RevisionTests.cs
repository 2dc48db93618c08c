using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Tests.Settings;

/// <summary>A version runs only with the settings of its deployment.</summary>
public sealed class RevisionTests
{
    private static readonly TestRelease One = Release("1.0"),
        Two = Release("2.0");

    [Fact]
    public async Task OlderVersion_KeepsItsPlainSettings_AndGetsSecretsAtTheCommit()
    {
        await using NodeHarness first = await ServingAsync();
        await ConfigureAsync(first, Two);
        Assert.Equal("KEY=1.0 MODE=1.0", EnvironmentOf(first, One));

        await UpgradeAsync(first);

        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        Assert.Equal(("KEY=2.0 MODE=1.0", "KEY=2.0 MODE=2.0"), (EnvironmentOf(node, One), EnvironmentOf(node, Two)));
        Assert.Equal(["KEY"], node.Version(One.Key)!.PendingSettings);
    }

    [Fact]
    public async Task ChangeByHand_ReachesEveryVersion()
    {
        await using NodeHarness node = await ServingAsync();
        await UpgradeAsync(node);

        node.Get<SettingStore>().Set("web", "MODE", new("hand"));

        Assert.Equal("KEY=2.0 MODE=hand", EnvironmentOf(node, One));
    }

    [Fact]
    public async Task Listing_AfterARollback_HasTheActiveVersionsValues()
    {
        await using NodeHarness node = await ServingAsync();
        await UpgradeAsync(node);

        Assert.Equal([null, "1.0"], node.Get<SettingStore>().Describe(_ => One.Key.Version).Select(setting => setting.Value));
    }

    [Fact]
    public async Task RemovedSecret_StaysWithTheOlderVersion_AndIsNotReported()
    {
        await using NodeHarness node = await ServingAsync();
        await ConfigureAsync(node, Two);
        node.Get<SettingStore>().Remove("web", "KEY");
        await node.RunAsync(Two);

        await SaveAsync(node, Two, "2.0", checkpoint: false);

        Assert.Equal("KEY=1.0 MODE=1.0", EnvironmentOf(node, One));
        DeploymentInfo info = await node.GetAsync("/v1/deployments/web", ContractsJson.Default.DeploymentInfo);
        Assert.Equal(["MODE"], Assert.Single(info.Replaced!).Values.Keys);
    }

    [Fact]
    public async Task FailedVersion_KeepsItsSettingsForARepair()
    {
        await using NodeHarness node = await ServingAsync();
        await ConfigureAsync(node, Two);

        await RollOutAsync(node, RolloutState.RolledBack, "2.0");
        await node.UntilAsync(() => node.Get<SettingStore>().HistoryOf("web")!.Checkpoint is null);

        Assert.Equal(("KEY=1.0 MODE=1.0", "KEY=2.0 MODE=2.0"), (EnvironmentOf(node, One), EnvironmentOf(node, Two)));
    }

    [Theory]
    [InlineData(false, null, UpgradeState.Succeeded)]
    [InlineData(false, "2.0", UpgradeState.Failed)]
    [InlineData(true, "another run", UpgradeState.Failed)]
    [InlineData(true, "2.0", UpgradeState.Succeeded)]
    public async Task ReturningMember_StartsTheVersion_OnlyWithItsRevision(bool wasConfigured, string? revision, UpgradeState end)
    {
        await using NodeHarness node = await ServingAsync();
        if (wasConfigured)
            await ConfigureAsync(node, Two);

        await RollOutAsync(node, RolloutState.Completed, revision);

        await node.UpgradeAsync(Two.Key, end);
        Assert.Equal(end == UpgradeState.Succeeded, node.Get<VersionTable>().View.Running.Contains(Two.Key));
    }

    [Fact]
    public async Task VersionFromAPeer_StartsOnlyAfterItsDeployment()
    {
        var peers = new FakePeers();
        await using NodeHarness source = await ServingAsync(peers),
            node = await ServingAsync(peers, "10.0.0.2");
        await UpgradeAsync(source);

        Assert.Contains(
            "missed the deployment",
            await SyncAsync(node, "10.0.0.1", UpgradeState.Failed),
            StringComparison.Ordinal
        );
        await SyncAsync(node, null, UpgradeState.Failed);

        await ConfigureAsync(node, Two);
        await SaveAsync(node, Two, "2.0", checkpoint: false);
        await SyncAsync(node, null, UpgradeState.Succeeded);
    }

    [Fact]
    public async Task HostOutsideTheFile_NeedsEverySetting()
    {
        var peers = new FakePeers();
        await using NodeHarness source = await ServingAsync(peers),
            node = await NodeHarness.StartAsync(peers, "10.0.0.2");
        await UpgradeAsync(source);
        node.Get<SettingStore>().Set("web", "MODE", new("own"));

        Assert.Contains("lacks: KEY.", await SyncAsync(node, "10.0.0.1", UpgradeState.Failed), StringComparison.Ordinal);

        node.Get<SettingStore>().Set("web", "KEY", new("own"));
        await SyncAsync(node, "10.0.0.1", UpgradeState.Succeeded);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"release":"2.0","values":{"A":null},"added":[]}""")]
    [InlineData("""{"release":"2.0","values":{"VM_PATH":"/"},"added":[]}""")]
    public async Task OlderSettings_ThatAreInvalid_AreRefused(string replaced)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        string body = $$"""{"record":{"id":"1","file":"f","settings":[],"gateway":[],"hosts":[]},"replaced":[{{replaced}}]}""";

        Assert.Equal(ProblemCode.InvalidRequest, (await node.RefusalAsync("PUT", "/v1/deployments/web", body)).Code);
    }

    [Fact]
    public async Task OlderSettings_FromAnotherNode_DoNotReachTheDeployedVersion()
    {
        await using NodeHarness node = await ServingAsync();
        var request = new SetDeploymentRequest(new("1", "f", [], [], []), Checkpoint: false)
        {
            Replaced = [new(new(9, 0), new Dictionary<string, string> { ["MODE"] = "forged" }, [])],
        };

        await node.Get<DeploymentKeeper>().SaveAsync("web", request, NodeHarness.Cancellation);

        Assert.Equal("KEY=1.0 MODE=1.0", EnvironmentOf(node, One));
    }

    private static TestRelease Release(string version) =>
        WebRelease.Of(version, manifest => manifest with { Strategy = ReleaseStrategy.Single });

    private static string EnvironmentOf(NodeHarness node, TestRelease release) =>
        string.Join(
            ' ',
            node.Get<SettingStore>()
                .EnvironmentOf("web", release.Key.Version)
                .Select(s => $"{s.Key}={s.Value}")
                .Order(StringComparer.Ordinal)
        );

    private static async Task<NodeHarness> ServingAsync(FakePeers? peers = null, string address = "10.0.0.1")
    {
        NodeHarness node = await NodeHarness.StartAsync(peers ?? new(), address);
        await ConfigureAsync(node, One);
        await SaveAsync(node, One, "1.0", checkpoint: false);
        await node.RunAsync(One);
        return node;
    }

    private static async Task UpgradeAsync(NodeHarness node)
    {
        await ConfigureAsync(node, Two);
        await node.RunAsync(Two);
        await SaveAsync(node, Two, "2.0", checkpoint: false);
    }

    private static async Task ConfigureAsync(NodeHarness node, TestRelease release)
    {
        string version = $"{release.Key.Version}";
        await SaveAsync(node, release, revision: null, checkpoint: true);
        node.Get<SettingStore>().Set("web", "KEY", new(version, IsSecret: true));
        node.Get<SettingStore>().Set("web", "MODE", new(version));
        await SaveAsync(node, release, version, checkpoint: true);
    }

    private static Task SaveAsync(NodeHarness node, TestRelease release, string? revision, bool checkpoint)
    {
        var record = new DeploymentRecord("1", "f", ["KEY", "MODE"], [], [])
        {
            Version = release.Key.Version,
            Revision = revision,
        };
        return node.Get<DeploymentKeeper>().SaveAsync("web", new(record, checkpoint), NodeHarness.Cancellation);
    }

    private static async Task<string?> SyncAsync(NodeHarness node, string? source, UpgradeState end)
    {
        node.UpgradeRunner.Request(Two.Key, source, isolation: null);
        return (await node.UpgradeAsync(Two.Key, end)).Reason;
    }

    private static async Task RollOutAsync(NodeHarness node, RolloutState state, string? revision)
    {
        await node.PublishAsync(Two, start: false);
        RolloutMember[] members = [new("n1", $"{node.Address}", MemberStage.Promoted)];
        var record = new RolloutRecord("web", "0123456789abcdef", 1, Two.Key.Version, 0, state, members, new())
        {
            SettingsRevision = revision,
        };
        string body = JsonSerializer.Serialize(RolloutEnvelope.Of(record), ContractsJson.Default.RolloutEnvelope);
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("PUT", "/v1/rollouts/web", body)).Status);
    }
}
