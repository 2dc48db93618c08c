using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Upgrades;

namespace VersionManager.ProxyService.Tests.Floods;

/// <summary>A peer that announces many versions which it does not have.</summary>
public sealed class AnnouncementFloodTests
{
    private const int Versions = 60;

    private static readonly IPAddress Attacker = IPAddress.Parse("10.0.0.9"),
        Honest = IPAddress.Parse("10.0.0.2");
    private static readonly TestRelease One = TestRelease.Of("router", "1.0"),
        Two = TestRelease.Of("router", "2.0");

    private readonly FakePeers _peers = new();
    private int _fetches,
        _mostFetches;

    [Fact]
    public async Task Versions_ThatOnePeerAnnounces_AreFetchedOneAtATimeAndForgotten()
    {
        await using NodeHarness node = await StartAsync();
        for (int round = 0; round < 10; round++)
        {
            for (int minor = 0; minor < Versions; minor++)
                node.DataPath.Observer.Announced(Attacker, "router", new Version(9 + round, minor));
            await node.UntilAsync(() =>
                node.Upgrades.All.Where(upgrade => upgrade.Key.Version.Major == 9 + round).ToArray() is { Length: > 0 } upgrades
                && !upgrades.Any(upgrade => upgrade.IsOpen)
            );
        }
        Assert.Equal(1, _mostFetches);
        Assert.InRange(node.Upgrades.All.Count(), 2, 20);
    }

    [Fact]
    public async Task Version_ThatAnotherNodeHas_ComesAllTheSame()
    {
        await using NodeHarness source = await NodeHarness.StartAsync(_peers, Honest.ToString());
        await source.RunAsync(Two);
        await using NodeHarness node = await StartAsync();
        for (int minor = 0; minor < Versions; minor++)
            node.DataPath.Observer.Announced(Attacker, "router", new Version(9, minor));
        await node.UntilAsync(() => _mostFetches > 0);
        node.DataPath.Observer.Announced(Honest, "router", Two.Key.Version);
        await node.UntilAsync(() => node.Upgrades.Find(Two.Key) is not null);
        UpgradeInfo upgrade = await node.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
        Assert.Equal(1, upgrade.Attempt);
    }

    /// <summary>A node of version 1.0 that never gets an answer from the attacker.</summary>
    private async Task<NodeHarness> StartAsync()
    {
        NodeHarness node = await NodeHarness.StartAsync(
            _peers,
            "10.0.0.1",
            new UpgradeOptions { Retry = new RetryPolicy(MaximalAttempts: 2) },
            configure: parts =>
                parts with
                {
                    Syncs = new SyncOptions { ConnectTimeout = TimeSpan.FromMilliseconds(100) },
                    SyncConnect = async (peer, purpose, release, cancellation) =>
                    {
                        if (!peer.Equals(Attacker))
                            return await parts.SyncConnect(peer, purpose, release, cancellation);
                        _mostFetches = Math.Max(_mostFetches, Interlocked.Increment(ref _fetches));
                        try
                        {
                            await Task.Delay(Timeout.InfiniteTimeSpan, cancellation);
                            throw new InvalidOperationException("Nobody waits for the attacker for ever.");
                        }
                        finally
                        {
                            Interlocked.Decrement(ref _fetches);
                        }
                    },
                }
        );
        await node.RunAsync(One);
        return node;
    }
}
