using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Gateways;

/// <summary>Which version the gateway is told to use under the single strategy.</summary>
public sealed class SingleStrategyTests
{
    private static readonly TestRelease One = WebRelease.Of("1.0"),
        Two = WebRelease.Of("2.0", Migrating);

    [Fact]
    public async Task Routes_AfterAReleaseWithoutStrategy_NameOneVersionThroughRestartAndRollback()
    {
        await using NodeHarness first = await NodeHarness.StartAsync();
        await first.RunAsync(One);
        Assert.False(Routes(first).IsSingle);
        await first.RunAsync(Two);
        Assert.Equal((true, "2.0"), (Routes(first).IsSingle, Open(first)));

        await using NodeHarness node = await first.KilledAndStartedAgainAsync();
        await node.UntilAsync(() => Routes(node).Versions.Count == 2);
        Assert.Equal((true, "2.0"), (Routes(node).IsSingle, Open(node)));
        await node.Get<VersionRollback>().RunAsync(Two.Key, new RollBackRequest(Two.Key.Version, null, false));
        Assert.Equal("1.0", Open(node));
        await node.UntilAsync(() => !Routes(node).IsSingle);
    }

    [Fact]
    public async Task LaterRelease_WithoutStrategy_GetsNoCopiesOfWrites()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(Two);
        await node.RunAsync(WebRelease.Of("3.0"));
        Assert.Equal((true, "3.0"), (Routes(node).IsSingle, Open(node)));
    }

    [Theory]
    [InlineData(MigrationStart.Automatic, "2.0", "1.0")]
    [InlineData(MigrationStart.Manual, "1.0", "")]
    public async Task Crash_FallsBack_ButNeverToAnUnmigratedVersion(MigrationStart start, string active, string fallback)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        await node.RunAsync(WebRelease.Of("2.0", manifest => Migrating(manifest) with { Migration = new() { Start = start } }));
        Assert.Equal(active, Open(node));

        var restart = new TaskCompletionSource();
        node.Guests.Before = (_, _, cancellation) => restart.Task.WaitAsync(cancellation);
        node.Guests.End(new ReleaseKey("web", Version.Parse(active)), "killed");
        await node.UntilAsync(() => node.Version(new ReleaseKey("web", Version.Parse(active)))!.State != AppVersionState.Running);
        Assert.Equal(fallback, Open(node));
        restart.SetResult();
        await node.UntilAsync(() => Open(node) == active);
    }

    [Fact]
    public async Task Stop_WithASharedDatabase_DoesNotMigrateAgain()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        int runs = 0;
        node.Guests.Hook = (_, _) => new CommandResult(0, $"{Interlocked.Increment(ref runs)}");
        await node.RunAsync(One);
        await node.RunAsync(Two);
        await node.StopRunner.StopAsync(One.Key, new StopVersionRequest(0, true, false, false, null, false));
        await node.UntilAsync(() => node.Version(One.Key)!.State == AppVersionState.Obsolete);
        Assert.Equal(1, runs);
    }

    private static ReleaseManifest Migrating(ReleaseManifest manifest) =>
        manifest with
        {
            Strategy = ReleaseStrategy.Single,
            Hooks = new ReleaseHooks { Migrate = ["/migrate"] },
        };

    private static GatewayRoutes Routes(NodeHarness node) => node.Get<PublishedRoutes>().Of("web");

    private static string Open(NodeHarness node) =>
        string.Join(' ', Routes(node).Versions.Where(route => !route.Draining).Select(route => route.Version));
}
