using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Shadows;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Shadows;

public sealed class ShadowTests
{
    [Fact]
    public async Task Shadow_OfACutoverRelease_RunsTheCopyHooksWithoutTouchingTraffic()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        ConcurrentQueue<string> hooks = node.RecordShadowHooks();
        VersionView before = node.Get<VersionTable>().View;

        await node.ShadowAsync();
        ShadowInfo shadow = await node.UntilShadowAsync(ShadowState.Running);

        string[] phases = ["deactivate", "check", "precopy", "final", "verify", "activate", "cleanup"];
        Assert.Equal(phases.Select(phase => $"db.shadow {phase}"), hooks);
        Assert.Equal((One.Version, ShadowPhase.Ready), (shadow.From, shadow.Phase));
        Assert.Same(before, node.Get<VersionTable>().View);
        Assert.Equal([One.Version], node.Guests.All.Select(guest => guest.Version));
    }

    [Theory]
    [InlineData(0, ShadowState.Running)]
    [InlineData(1, ShadowState.Failed)]
    public async Task Shadow_KeepsWhatItsHooksCompared(int status, ShadowState state)
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        node.Guests.Hook = (_, command) =>
            new(command.Environment["VM_PHASE"] == "verify" ? status : 0, """{"verification":{}}""");

        await node.ShadowAsync();

        ShadowInfo shadow = await node.UntilShadowAsync(state);
        Assert.Equal(["precopy", "final", "verify"], shadow.Verification!.Select(record => record.Phase));
    }

    [Fact]
    public async Task Shadow_WhenTheActiveVersionCrashes_IsNoFallback()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        await node.ShadowAsync();
        await node.UntilShadowAsync(ShadowState.Running);
        node.Guests.Before = (_, key, cancellation) =>
            key == One ? Task.Delay(Timeout.Infinite, cancellation) : Task.CompletedTask;

        node.Guests.End(One, "it crashed.");
        await node.UntilAsync(() => !node.Get<VersionTable>().View.Running.Contains(One));

        Assert.All((await node.RoutesAsync()).Applications, application => Assert.Null(application.Default));
        Assert.All((await node.RoutesAsync()).Applications, application => Assert.Null(application.Maximal));
    }

    [Fact]
    public async Task Shadow_WhoseVerifyFails_CleansUpAndKeepsTheReason()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        ConcurrentQueue<string> hooks = node.RecordShadowHooks("db.shadow verify");

        await node.ShadowAsync();
        ShadowInfo shadow = await node.UntilShadowAsync(ShadowState.Failed);

        Assert.Equal((ShadowPhase.Verify, ProblemCode.HookFailed), (shadow.Phase, shadow.Failure));
        Assert.Contains("3 rows are missing", shadow.Reason, StringComparison.Ordinal);
        Assert.Equal("db.shadow cleanup", hooks.Last());
        Assert.Empty(node.Guests.Shadows);
    }

    [Fact]
    public async Task Shadow_WhoseCopyWouldNotFit_FailsBeforeAnyHookCopies()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        ConcurrentQueue<string> hooks = node.RecordShadowHooks();
        DirectoryInfo state = Directory.CreateDirectory(node.Data.StorageOf(One).Location(0));
        using (FileStream sparse = File.Create(Path.Combine(state.FullName, "data")))
            sparse.SetLength(new DriveInfo(node.Root).TotalSize);

        await node.ShadowAsync();

        Assert.Equal(ProblemCode.DiskFull, (await node.UntilShadowAsync(ShadowState.Failed)).Failure);
        Assert.Equal(["db.shadow deactivate"], hooks);
    }

    [Fact]
    public async Task TemporaryShadow_WhoseLeaseExpires_LeavesNothing()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        ConcurrentQueue<string> hooks = node.RecordShadowHooks();
        Task copying = node.HoldPreCopy();
        await node.ShadowAsync("\"isTemporary\":true");
        await copying;

        node.Clock.Advance(TimeSpan.FromSeconds(ShadowRequest.LeaseSeconds + 1));
        await node.UntilAsync(() => node.Shadow() is null);

        Assert.Equal("db.shadow cleanup", hooks.Last());
        Assert.Empty(node.Guests.Shadows);
        Assert.Null(node.Releases.Find(Two));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Shadow_WhenTheDaemonIsKilledDuringTheCopy_IsCleanedUpByTheNext(bool losesRecord)
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        Task copying = node.HoldPreCopy();
        await node.ShadowAsync();
        await copying;
        if (losesRecord)
            await File.WriteAllTextAsync(node.Data.File("shadows.json"), "{", NodeHarness.Cancellation);

        await using NodeHarness next = await node.KilledAsync(node.Guests.Survivors());
        ConcurrentQueue<string> hooks = next.RecordShadowHooks();
        await next.Daemon.StartAsync(NodeHarness.Cancellation);
        await next.UntilAsync(() => next.Shadow()?.State is null or ShadowState.Failed);

        Assert.Equal(["db.shadow cleanup"], hooks);
        Assert.Equal(losesRecord ? null : ProblemCode.ShadowInterrupted, next.Shadow()?.Failure);
        Assert.Empty(next.Guests.Shadows);
    }

    [Fact]
    public async Task Removal_WhoseCleanupFails_UsesTheSourcesHookAndRetriesUntilForced()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        ConcurrentQueue<string> hooks = node.RecordShadowHooks("db.shadow cleanup", "db cleanup");
        await node.ShadowAsync();
        await node.UntilAsync(() => hooks.Count(hook => hook == "db cleanup") >= 2);

        Assert.Equal(ShadowState.Removing, node.Shadow()!.State);
        Assert.Equal(
            ProblemCode.ShadowInUse,
            (await node.RefusalAsync("POST", ShadowNode.Commit, ShadowNode.Request(id: new('1', 16)))).Code
        );

        await node.SendAsync("DELETE", "/v1/shadows/db?force=true");
        await node.UntilAsync(() => node.Shadow() is null);
    }

    [Fact]
    public async Task Cutover_DuringAShadowsCopy_WaitsForItsCleanupAndSucceeds()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        var between = One with { Version = new Version(1, 5) };
        await node.RunAsync(Release(between));
        ConcurrentQueue<string> hooks = new();
        node.Guests.Hook = (key, command) =>
        {
            hooks.Enqueue($"{key} {command.Environment["VM_PHASE"]}");
            return new(0, "");
        };
        Task copying = node.HoldPreCopy();
        await node.ShadowAsync();
        await copying;

        CutoverInfo cutover = await node.SwitchAsync(between);

        Assert.Null(cutover.Reason);
        Assert.Equal(
            ["db.shadow 2.0 cleanup", "db 1.5 precopy"],
            hooks.Where(hook => hook is "db.shadow 2.0 cleanup" or "db 1.5 precopy")
        );
        Assert.Equal(ProblemCode.ShadowInterrupted, node.Shadow()!.Failure);
    }

    [Fact]
    public async Task Publication_OfAShadowsVersion_RemovesTheShadowAndKeepsTheRelease()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        await node.ShadowAsync();
        await node.UntilShadowAsync(ShadowState.Running);
        string state = Directory.CreateDirectory(node.Data.StateOf(ShadowName.Of(Two))).FullName;

        await node.RunAsync(Release(Two));
        await node.UntilAsync(() => node.Shadow() is null);

        Assert.False(Directory.Exists(state));
        Assert.NotNull(node.Releases.Find(Two));
        Assert.NotNull(node.Guests.Of(Two));
    }

    [Fact]
    public async Task ClusterMember_BeginsEachPhaseOnlyWhenItsLeaseAllows()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        ConcurrentQueue<string> hooks = node.RecordShadowHooks();
        await node.ShadowAsync("\"members\":[\"10.0.0.2\",\"10.0.0.1\"]");
        Assert.Equal(ShadowPhase.Check, (await node.UntilShadowAsync(ShadowState.Waiting)).Phase);

        await node.SendAsync("PUT", "/v1/shadows/db/lease", $$"""{"id":"{{ShadowNode.Id}}","allowed":"Copy"}""");
        await node.UntilAsync(() => node.Shadow() is { State: ShadowState.Waiting, Phase: ShadowPhase.FinalCopy });

        Assert.Equal("db.shadow precopy", hooks.Last());
    }

    [Theory]
    [InlineData("", new[] { "db.shadow /migrate" })]
    [InlineData("\"allowOutbound\":[\"10.0.0.9:5432\"]", new string[0])]
    [InlineData("\"allowOutbound\":[\"10.0.0.9:5432\"],\"allowWrites\":true", new[] { "db.shadow /migrate" })]
    public async Task SingleShadow_ThatMayReachTheSharedDatabase_IsNotMigrated(string request, string[] expected)
    {
        static ReleaseManifest Single(ReleaseManifest manifest) =>
            manifest with
            {
                Strategy = ReleaseStrategy.Single,
                Migration = null,
                Hooks = new() { Migrate = ["/migrate"] },
            };
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(Release(One, Single));
        ConcurrentQueue<string> hooks = node.RecordShadowHooks();

        await node.ShadowAsync(request, release: Release(Two, Single));

        Assert.Equal(expected.Length == 0, (await node.UntilShadowAsync(ShadowState.Running)).ReadsOnly);
        Assert.Equal(expected, hooks);
    }

    [Theory]
    [InlineData("\"allowOutbound\":[\"mail:25\"]", "'mail:25' is not a destination")]
    [InlineData("\"allowOutbound\":[\"tcp/25\"]", "not among the release's hostPorts")]
    [InlineData("\"memory\":\"lots\"", "memory:")]
    [InlineData("\"cpus\":0", "cpus")]
    [InlineData("\"members\":[\"10.0.0.2\"]", "including this node's 10.0.0.1")]
    public async Task Request_ThatIsMalformed_IsRefusedAndLeavesNoRelease(string request, string message)
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        await node.UploadAsync(Release(Two));

        Problem problem = await node.RefusalAsync("POST", ShadowNode.Commit, ShadowNode.Request(request));

        Assert.Contains(message, problem.Title, StringComparison.Ordinal);
        Assert.Null(node.Releases.Find(Two));
    }

    [Fact]
    public async Task Request_BesideARunningShadow_RefreshesItUnlessItIsARehearsal()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        await node.ShadowAsync();
        await node.UntilShadowAsync(ShadowState.Running);
        string other = new('1', 16);

        Problem refusal = await node.RefusalAsync("POST", ShadowNode.Commit, ShadowNode.Request("\"isTemporary\":true", other));
        await node.ShadowAsync(id: other);

        Assert.Equal(ProblemCode.ShadowInUse, refusal.Code);
        Assert.Equal(other, (await node.UntilShadowAsync(ShadowState.Running)).Id);
        Assert.Equal(HttpStatusCode.NotFound, (await node.SendAsync("DELETE", $"/v1/shadows/db?id={ShadowNode.Id}")).Status);
    }
}
