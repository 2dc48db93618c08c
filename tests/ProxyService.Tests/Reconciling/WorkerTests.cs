using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Reconciling;

public sealed class WorkerTests
{
    private static readonly TestRelease One = Jobs("1.0");
    private static readonly TestRelease Two = Jobs("2.0");

    [Fact]
    public async Task Worker_ThroughAnUpgradeAndARollback_FollowsTheActiveRole()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        ConcurrentDictionary<ReleaseKey, bool> works = [];
        bool overlapped = false;
        node.Guests.Hook = (key, command) =>
        {
            works[key] = command.Kind == GuestCommandKind.StartWorker;
            overlapped |= works.Values.Count(runs => runs) > 1;
            return new CommandResult(0, "");
        };
        await node.RunAsync(One);
        await node.UntilAsync(() => works.GetValueOrDefault(One.Key));

        await node.RunAsync(Two);
        await node.UntilAsync(() => works.GetValueOrDefault(Two.Key));
        Assert.False(overlapped);
        node.Guests.CrashWorker(Two.Key);
        Assert.Equal(1, node.Get<CrashCounts>().Total(Two.Key));

        await node.SendAsync("POST", "/v1/versions/jobs/rollback", """{"version":"2.0"}""");
        await node.UntilAsync(() => works[One.Key]);
    }

    private static TestRelease Jobs(string version) =>
        TestRelease.Of("jobs", version, manifest => manifest with { Worker = ["bin/server", "work"] });
}
