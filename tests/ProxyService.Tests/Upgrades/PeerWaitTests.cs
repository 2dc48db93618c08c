using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Usage;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Upgrades;

namespace VersionManager.ProxyService.Tests.Upgrades;

/// <summary>When clients come to a new version, with regard to the other nodes.</summary>
public sealed class PeerWaitTests
{
    private static readonly TestRelease One = TestRelease.Of("router", "1.0"),
        Two = TestRelease.Of("router", "2.0");

    [Fact]
    public async Task Default_WhileAPeerLacksTheNewVersion_IsTheOlderOne()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await BeginAsync(node);
        Assert.True(node.Version(One.Key)!.IsDefault);
        Assert.Equal(UpgradeState.Running, node.Upgrades.Find(Two.Key)!.Info.State);

        node.DataPath.Offers = [.. node.DataPath.Offers, Offer("2.0")];
        await node.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        Assert.True(node.Version(Two.Key)!.IsDefault);
    }

    [Theory]
    [InlineData(PathReason.Disabled)]
    [InlineData(PathReason.PeerDeclines)]
    public async Task Default_WhileARelayedPeerLacksTheNewVersion_IsTheOlderOne(PathReason reason)
    {
        var peers = new FakePeers();
        var options = new UpgradeOptions { PeerTimeout = TimeSpan.FromHours(1) };
        await using NodeHarness node =
                await NodeHarness.StartAsync(peers, "10.0.0.1", options, parts => parts with { Clock = TimeProvider.System }),
            peer = await NodeHarness.StartAsync(peers, "10.0.0.2");
        await node.RunAsync(One);
        await peer.RunAsync(One);
        var boot = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        peer.Guests.Before = (_, _, cancellation) => boot.Task.WaitAsync(cancellation);
        await peer.PublishAsync(Two, start: true);
        node.DataPath.Offers = [Offer("1.0") with { Reason = reason }];
        node.DataPath.Usage.Add(
            new VersionUsage("router", One.Key.Version, 1, 1, 0, 0, 0, 0, null, [new PeerUse(peer.Address, default)])
        );

        await node.PublishAsync(Two, start: true);
        await Wait.UntilAsync(() =>
            node.Version(Two.Key)?.IsDefault == true || peers.Asked.Count(asked => asked.To.Equals(peer.Address)) > 4
        );
        Assert.True(node.Version(One.Key)!.IsDefault);

        boot.SetResult();
        await node.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        Assert.True(node.Version(Two.Key)!.IsDefault);
    }

    [Fact]
    public async Task Default_WhereAPeerNeverRunsTheNewVersion_MovesInTheEnd()
    {
        await using NodeHarness node = await NodeHarness.StartAsync(new UpgradeOptions { PeerTimeout = TimeSpan.FromSeconds(3) });
        await BeginAsync(node);
        await node.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        Assert.True(node.Version(Two.Key)!.IsDefault);
    }

    [Fact]
    public async Task Version_ThatEndsMeanwhile_GetsNoClients()
    {
        await using NodeHarness node = await NodeHarness.StartAsync(new UpgradeOptions { PeerTimeout = TimeSpan.FromSeconds(3) });
        await BeginAsync(node);
        var booting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var go = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Guests.Before = async (at, key, cancellation) =>
        {
            if (at != UpgradeStep.Boot || key != Two.Key)
                return;
            booting.TrySetResult();
            await go.Task.WaitAsync(cancellation);
        };
        node.Guests.End(Two.Key, "it ended with status 1.");
        await node.UntilAsync(() => booting.Task.IsCompleted);
        Assert.True(node.Version(One.Key)!.IsDefault);

        go.SetResult();
        await node.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        Assert.True(node.Version(Two.Key)!.IsDefault);
    }

    [Theory]
    [InlineData("/v1/guests")]
    [InlineData("/v1/upgrades")]
    public async Task Upgrade_CancelledMeanwhile_GoesOnWhenAnOperatorAsks(string path)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await BeginAsync(node);
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("DELETE", "/v1/upgrades/router/2.0")).Status);
        await node.UpgradeAsync(Two.Key, UpgradeState.Cancelled);
        node.DataPath.Offers = [.. node.DataPath.Offers, Offer("2.0")];

        (HttpStatusCode status, byte[] body) = await node.SendAsync("POST", path, """{"application":"router","version":"2.0"}""");
        Assert.True(status == HttpStatusCode.Accepted, System.Text.Encoding.UTF8.GetString(body));
        UpgradeInfo upgrade = await node.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        Assert.All(upgrade.Steps, step => Assert.Equal(UpgradeState.Succeeded, step.State));
        Assert.True(node.Version(Two.Key)!.IsDefault);
        Assert.Equal(2, node.Guests.Boots);
    }

    private static async Task BeginAsync(NodeHarness node)
    {
        await node.RunAsync(One);
        node.DataPath.Offers = [Offer("1.0")];
        await node.PublishAsync(Two, start: true);
        // The version is Running a moment earlier, when a cancellation would still stop its guest.
        await Wait.UntilAsync(() => node.Upgrades.Find(Two.Key)?.Info.Steps[^1].State == UpgradeState.Running);
    }

    private static PathInfo Offer(string version) =>
        new("10.0.0.2", "router", Version.Parse(version), PathReason.Offloaded, ["tcp/7000"]);
}
