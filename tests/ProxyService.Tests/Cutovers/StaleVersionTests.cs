using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Cutovers;

/// <summary>Only a cutover gives clients or data to another version.</summary>
public sealed class StaleVersionTests
{
    [Fact]
    public async Task Crash_OfTheActiveVersion_HoldsClientsUntilItIsBack()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.SwitchAsync(Two);
        var hooks = node.RecordHooks();
        var mayBoot = new TaskCompletionSource();
        node.Guests.Before = (step, _, token) => step == UpgradeStep.Boot ? mayBoot.Task.WaitAsync(token) : Task.CompletedTask;
        node.Guests.End(Two, "it crashed.");
        await node.UntilAsync(() => node.Upgrades.Find(Two)!.Info.IsRestart);
        Assert.True((await node.RoutesAsync()).Applications.Single() is { Default: null, HoldsClients: true });
        mayBoot.SetResult();
        await node.UpgradeAsync(Two, UpgradeState.Succeeded);
        await node.UntilOpenAsync(Two);
        Assert.Equal(["2.0 /activate activate held"], hooks);
    }

    [Theory]
    [InlineData("/v1/versions/db/rollback", """{"version":"2.0"}""")]
    [InlineData("/v1/versions/db/2.0/stop", """{"obsolete":true,"force":true}""")]
    [InlineData("/v1/versions/db/2.0/stop", """{"obsolete":false}""")]
    [InlineData("/v1/migrations", """{"application":"db","to":"2.0"}""")]
    public async Task Request_ThatWouldBypassTheCutover_IsRefused(string path, string body)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.SwitchAsync(Two);
        Assert.Equal(ProblemCode.CutoverRequired, (await node.RefusalAsync("POST", path, body)).Code);
        Assert.Equal(AppVersionState.Running, node.Version(Two)!.State);
    }

    [Fact]
    public async Task Stop_OfTheStaleVersion_CopiesNothing()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.SwitchAsync(Two);
        var hooks = node.RecordHooks();
        await node.SendAsync("POST", "/v1/versions/db/1.0/stop", """{"obsolete":true}""");
        await node.UntilAsync(() => node.Version(One)!.State == AppVersionState.Obsolete);
        Assert.Empty(hooks);
        Assert.Equal(Two.Version, node.Open());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RollbackTarget_BesideAnAbandonedVersion_IsTheLastActiveOneAlsoAfterARestart(bool storedByVersion02)
    {
        ReleaseKey three = Two with { Version = new Version(2, 1) };
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.RunAsync(Release(three));
        await node.SwitchAsync(three);
        await node.UntilAsync(() => !node.Get<VersionTable>().View.TrafficOf("db").Last!.NeedsCleanup);
        if (storedByVersion02)
        {
            string path = node.Data.File("versions.json"),
                stored = await File.ReadAllTextAsync(path, NodeHarness.Cancellation);
            Assert.Contains("\"previous\"", stored, StringComparison.Ordinal);
            await File.WriteAllTextAsync(path, stored.Replace("\"previous\"", "\"unknown\""), NodeHarness.Cancellation);
        }

        await using NodeHarness next = await node.KilledAndStartedAgainAsync();

        ReleaseKey[] all = [One, Two, three];
        await next.UntilAsync(() => all.All(key => next.Version(key)!.State == AppVersionState.Running));
        Assert.Equal([true, false, false], all.Select(key => next.Version(key)!.IsRollbackTarget));
    }

    [Fact]
    public async Task Peers_OfANodeWithItsOwnData_ReachOnlyTheActiveVersion()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        Assert.Equal([One.Version], await ReachedAsync());
        await node.SwitchAsync(Two);
        Assert.Equal([Two.Version], await ReachedAsync());

        async Task<Version[]> ReachedAsync() =>
            [.. (await node.RoutesAsync()).Guests.Where(guest => guest.TakesPeers).Select(guest => guest.Version)];
    }

    [Fact]
    public async Task Tombstone_OfAPeer_WaitsUntilThisNodeHasSwitched()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        VersionMark mark = new(VersionCode.Encode(One.Version), true, node.Clock.GetUtcNow(), null);
        Assert.Empty(Learn().Marked);
        await node.SwitchAsync(Two);
        Assert.Equal([One], Learn().Marked);

        LearnedMarks Learn() => node.Get<VersionTable>().Learn("db", [mark], _ => true, node.Clock.GetUtcNow());
    }

    [Fact]
    public async Task DamagedRecord_HoldsClientsUntilAnOperatorChooses()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.SwitchAsync(Two);
        await node.UntilAsync(() => !node.Get<VersionTable>().View.TrafficOf("db").Last!.NeedsCleanup);
        await File.WriteAllTextAsync(node.Data.File("versions.json"), "{", NodeHarness.Cancellation);
        await using NodeHarness next = await node.KilledAndStartedAgainAsync();
        Assert.True(next.Traffic() is { Active: null, IsPaused: true });
        await next.SwitchAsync(Two, "\"acceptDataLoss\":true");
        Assert.Equal(Two.Version, next.Open());
    }
}
