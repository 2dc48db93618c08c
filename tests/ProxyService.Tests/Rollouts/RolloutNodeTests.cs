using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Tests.Rollouts;

/// <summary>How one node obeys rollout records.</summary>
public sealed class RolloutNodeTests
{
    private const string Route = "/v1/rollouts/web";
    private const string Id = "0123456789abcdef";

    private static readonly TestRelease One = Release("1.0"),
        Two = Release("2.0");

    [Fact]
    public async Task Stages_GiveClientsStepByStep_AndOnlyCompletionSpreadsTheVersion()
    {
        await using NodeHarness node = await AtAsync(MemberStage.Standby);
        Assert.Equal("1.0", Clients(node));
        await PutAsync(node, Record(node, MemberStage.Canary));
        Assert.Equal("1.0, 10 % to 2.0", Clients(node));
        Assert.Equal(MemberStage.Promoted, (await PutAsync(node, Record(node, MemberStage.Promoted))).Reached);
        Assert.Equal("2.0", Clients(node));
        Assert.Equal(One.Key.Version, (await node.RoutesAsync()).Applications.Single().Maximal);
        Assert.True(node.Get<VersionTable>().IsHiddenFrom(Two.Key, IPAddress.Parse("10.9.9.9")));

        await PutAsync(node, Record(node, MemberStage.Promoted) with { State = RolloutState.Completed });
        Assert.Equal(Two.Key.Version, (await node.RoutesAsync()).Applications.Single().Maximal);
        Assert.Null(Hold(node));
    }

    [Theory]
    [InlineData(MemberStage.Waiting, "/v1/guests", """{"application":"web","version":"2.0"}""")]
    [InlineData(MemberStage.Canary, "/v1/guests", """{"application":"web","version":"3.0"}""")]
    [InlineData(MemberStage.Canary, "/v1/versions/web/1.0/stop", """{"obsolete":true}""")]
    public async Task Request_ThatWouldBypassTheRollout_IsRefused(MemberStage stage, string path, string body)
    {
        await using NodeHarness node = await AtAsync(stage);
        Assert.Equal(ProblemCode.RolloutInProgress, (await node.RefusalAsync("POST", path, body)).Code);
    }

    [Fact]
    public async Task Canary_WhoseClientsAreDisconnected_StillGetsNewOnes()
    {
        await using NodeHarness node = await AtAsync(MemberStage.Canary);
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("DELETE", "/v1/versions/web/2.0/clients")).Status);
        Assert.Equal("1.0, 10 % to 2.0", Clients(node));
    }

    [Fact]
    public async Task Upgrade_OfAVersionThatAGateWithdrew_IsReportedAsRolledBack()
    {
        await using NodeHarness node = await AtAsync(MemberStage.Canary);
        node.Get<VersionTable>().Apply("web", new TrafficEvent.CanaryFailed(Id, "too slow"));
        await AssertRolledBackAsync("too slow");

        await PutAsync(node, Record(node, MemberStage.Promoted) with { State = RolloutState.RolledBack });
        await node.UntilAsync(() => node.Version(Two.Key)!.State == AppVersionState.Withdrawn);
        await AssertRolledBackAsync("was withdrawn");

        async Task AssertRolledBackAsync(string reason)
        {
            IReadOnlyList<UpgradeInfo> all = (await node.GetAsync("/v1/upgrades", ContractsJson.Default.UpgradeList)).Items;
            Assert.Equal(UpgradeState.Succeeded, all.Single(upgrade => upgrade.Version == One.Key.Version).State);
            UpgradeInfo two = all.Single(upgrade => upgrade.Version == Two.Key.Version);
            Assert.Equal((UpgradeState.Cancelled, true), (two.State, two.IsRolledBack));
            Assert.Contains(reason, two.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Failure_OutlastsRestartAndCompletion_UntilTheNextRollout()
    {
        await using NodeHarness first = await AtAsync(MemberStage.Promoted);
        first.Get<VersionTable>().Apply("web", new TrafficEvent.CanaryFailed(Id, "too slow"));
        Assert.Equal("1.0", Clients(first));

        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        RolloutStatus status = await PutAsync(node, Record(node, MemberStage.Promoted) with { State = RolloutState.Completed });
        Assert.Equal(("too slow", "1.0"), (status.Failure, Clients(node)));

        await PutAsync(node, Record(node, MemberStage.Promoted) with { Id = "0000000000000002", Number = 2 });
        await node.UntilAsync(() => Clients(node) == "2.0");
    }

    [Fact]
    public async Task Rollback_OutranksLaterRevisions_AndPublishingAgainWorks()
    {
        await using NodeHarness node = await AtAsync(MemberStage.Promoted);
        await PutAsync(node, Record(node, MemberStage.Canary) with { State = RolloutState.RollingBack });
        RolloutStatus status = await PutAsync(node, Record(node, MemberStage.Promoted) with { Term = 5 });
        Assert.Equal((RolloutState.RollingBack, "1.0"), (status.Record!.Open().State, Clients(node)));

        await PutAsync(node, Record(node, MemberStage.Canary) with { State = RolloutState.RolledBack });
        await node.UntilAsync(() => node.Version(Two.Key)?.State == AppVersionState.Withdrawn);
        await node.RunAsync(Two);
        await PutAsync(node, Record(node, MemberStage.Promoted) with { State = RolloutState.RolledBack });
        Assert.Equal("2.0", Clients(node));
    }

    [Fact]
    public async Task PromotedVersion_WithoutAStrategy_IsProvisionalUntilCompletion()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(WebRelease.Of("1.0"));
        await node.PublishAsync(WebRelease.Of("2.0"), start: false);
        await PutAsync(node, Record(node, MemberStage.Promoted));
        await node.UntilAsync(() => node.Get<PublishedRoutes>().Of("web").Provisional == Two.Key.Version);
        Assert.True(node.Get<VersionTable>().View.IsDefault(Two.Key));

        await PutAsync(node, Record(node, MemberStage.Promoted) with { State = RolloutState.Completed });
        await node.UntilAsync(() => node.Get<PublishedRoutes>().Of("web").Provisional is null);
    }

    [Theory]
    [InlineData(ReleaseStrategy.Single, MemberStage.Canary, "1.0")]
    [InlineData(ReleaseStrategy.Single, MemberStage.Promoted, "1.0")]
    [InlineData(null, MemberStage.Canary, "2.0 1.0, 0 % to 2.0")]
    [InlineData(null, MemberStage.Promoted, "2.0 1.0, 0 % to 2.0")]
    public async Task Suspicion_OutlastsARestart_AndItsEndMigratesAgain(
        ReleaseStrategy? strategy,
        MemberStage stage,
        string routes
    )
    {
        await using NodeHarness first = await NodeHarness.StartAsync();
        await first.RunAsync(WebRelease.Of("1.0", Migrating));
        await first.PublishAsync(WebRelease.Of("2.0", Migrating), start: false);
        await PutAsync(first, Record(first, stage));
        await first.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        string before = Clients(first);

        RolloutStatus status = await PutAsync(
            first,
            Record(first, stage) with
            {
                Term = 1,
                State = RolloutState.Paused,
                IsSuspected = true,
            }
        );
        Assert.Equal((MemberStage.Standby, One.Key.Version, routes), (status.Reached, status.Active, Clients(first)));
        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        Assert.Equal(routes, Clients(node));

        string? duringMigration = null;
        node.Guests.Hook = (_, _) =>
        {
            duringMigration ??= Clients(node);
            return new(0, "");
        };
        await PutAsync(node, Record(node, stage) with { Term = 2 });
        await node.UntilAsync(() => Clients(node) == before);
        Assert.Equal(routes, duringMigration);

        ReleaseManifest Migrating(ReleaseManifest manifest) =>
            manifest with
            {
                Strategy = strategy,
                Hooks = new() { Migrate = ["/bin/true"] },
            };
    }

    [Fact]
    public async Task FailedStart_IsReportedAfterOneAttempt()
    {
        await using NodeHarness node = await AtAsync(MemberStage.Waiting);
        node.Guests.Before = (_, _, _) => throw new RefusalException(ProblemCode.GuestFailed, "A library is missing.");
        await PutAsync(node, Record(node, MemberStage.Canary));
        await node.UntilAsync(() => Hold(node)!.Failure is not null);
        Assert.Contains("A library is missing.", Hold(node)!.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NextRollout_OnANodeThatMissedTheEnd_StopsTheOldCanary()
    {
        await using NodeHarness node = await AtAsync(MemberStage.Canary);
        await PutAsync(node, Record(node, MemberStage.Waiting) with { Id = "0000000000000002", Number = 2, Version = new(3, 0) });
        await node.UntilAsync(() => node.Version(Two.Key)?.State == AppVersionState.Available);
        Assert.Equal("1.0", Clients(node));
    }

    [Fact]
    public async Task DamagedVersionsFile_DoesNotPromoteTheCanary()
    {
        await using NodeHarness first = await AtAsync(MemberStage.Canary);
        await first.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        await File.WriteAllTextAsync(first.Data.File("versions.json"), "{", NodeHarness.Cancellation);
        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        Assert.Equal("1.0, 10 % to 2.0", Clients(node));
    }

    [Fact]
    public async Task Lock_NamesItsHolder_UntilTheLeaseExpires()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        Assert.Equal("first", await LockAsync("first"));
        await node.SendAsync("DELETE", $"{Route}/lock?token=second");
        Assert.Equal("first", await LockAsync("second"));
        node.Clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("second", await LockAsync("second"));

        async Task<string> LockAsync(string name)
        {
            (_, byte[] body) = await node.SendAsync(
                "PUT",
                $"{Route}/lock",
                $$"""{"token":"{{name}}","holder":"{{name}}","seconds":10}"""
            );
            return JsonSerializer.Deserialize(body, ContractsJson.Default.RolloutLock)!.Holder;
        }
    }

    [Fact]
    public async Task UnhealthySingleVersion_WithoutARollout_LosesItsClientsUntilItRecovers()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        await node.RunAsync(Two);
        Assert.Equal("1.0", After(Two, isHealthy: false));
        Assert.Equal("2.0", After(Two, isHealthy: true));
        Assert.Equal("2.0", After(One, isHealthy: false));
        Assert.Equal("2.0", After(Two, isHealthy: false));

        string After(TestRelease release, bool isHealthy)
        {
            node.Get<VersionTable>().Apply("web", new TrafficEvent.HealthChanged(release.Key.Version, isHealthy));
            return Clients(node);
        }
    }

    private static TestRelease Release(string version) =>
        WebRelease.Of(version, manifest => manifest with { Strategy = ReleaseStrategy.Single });

    private static RolloutRecord Record(NodeHarness node, MemberStage stage) =>
        new("web", Id, 1, Two.Key.Version, 0, RolloutState.Running, [new("n1", $"{node.Address}", stage)], new GatePolicy())
        {
            Revision = (int)stage,
            Canary = new CanaryRule(10),
        };

    private static async Task<NodeHarness> AtAsync(MemberStage stage)
    {
        NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        await node.PublishAsync(Two, start: false);
        await PutAsync(node, Record(node, stage));
        await node.UntilAsync(() =>
            stage == MemberStage.Waiting || node.Upgrades.Find(Two.Key)?.Info.State == UpgradeState.Succeeded
        );
        return node;
    }

    private static async Task<RolloutStatus> PutAsync(NodeHarness node, RolloutRecord record)
    {
        (HttpStatusCode status, byte[] body) = await node.SendAsync(
            "PUT",
            Route,
            JsonSerializer.Serialize(RolloutEnvelope.Of(record), ContractsJson.Default.RolloutEnvelope)
        );
        Assert.Equal(HttpStatusCode.OK, status);
        return JsonSerializer.Deserialize(body, ContractsJson.Default.RolloutStatus)!;
    }

    private static RolloutHold? Hold(NodeHarness node) => node.Get<VersionTable>().View.HoldOf(Two.Key);

    private static string Clients(NodeHarness node)
    {
        GatewayRoutes routes = node.Get<PublishedRoutes>().Of("web");
        string open = string.Join(' ', routes.Versions.Where(route => !route.Draining).Select(route => route.Version));
        return routes.Canary is { } canary ? $"{open}, {canary.Rule.Percent} % to {canary.Version}" : open;
    }
}
