using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Reconciling;

public sealed class WorkerTests
{
    private static readonly TestRelease One = Jobs("1.0");
    private static readonly TestRelease Two = Jobs("2.0");
    private readonly ConcurrentQueue<string> _sent = new();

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

    [Fact]
    public async Task Worker_InACutover_ExitsBeforeTheFinalCopy()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        RecordCommands(node);
        foreach (ReleaseKey key in new[] { CutoverNode.One, CutoverNode.Two })
            await node.RunAsync(CutoverNode.Release(key, manifest => manifest with { Worker = One.Manifest.Worker }));
        await node.UntilOpenAsync(CutoverNode.One);
        _sent.Clear();

        await node.SwitchAsync(CutoverNode.Two);
        await node.UntilOpenAsync(CutoverNode.Two);

        string[] order = ["1.0 StopWorker", "2.0 final", "2.0 StartWorker"];
        Assert.Equal(order, _sent.Intersect(order));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Worker_AfterADaemonRestartOrAReboot_RunsOnlyInTheActiveVersion(bool reboots)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await UpgradeAsync(node);
        FakeGuestHost guests = node.Guests.Survivors();
        if (reboots)
        {
            await guests.StopAsync(One.Key, TimeSpan.Zero, NodeHarness.Cancellation);
            await guests.StopAsync(Two.Key, TimeSpan.Zero, NodeHarness.Cancellation);
        }

        await using NodeHarness next = await node.KilledAsync(guests);
        RecordCommands(next);
        await next.Daemon.StartAsync(NodeHarness.Cancellation);

        await next.UntilAsync(() => LastOf(One) == "1.0 DrainWorker" && LastOf(Two) == "2.0 StartWorker");
        // After a reboot, 1.0 may be active until 2.0 is up.
        if (!reboots)
            Assert.DoesNotContain("1.0 StartWorker", _sent);
    }

    [Fact]
    public async Task Worker_AfterARestartOfItsVersion_RunsOnlyThere()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await UpgradeAsync(node);

        await node.SendAsync("POST", "/v1/handovers/jobs", """{"kind":"Restart"}""");
        await node.UntilAsync(() => node.Get<HandoverTable>().Find("jobs")?.Info.State == HandoverStatus.Succeeded);

        await node.UntilAsync(() => LastOf(Two) == "2.0 StartWorker");
        Assert.DoesNotContain("1.0 StartWorker", _sent);
    }

    [Fact]
    public async Task Worker_OfAKeptVersion_StartsOnlyWithTheRollback()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await UpgradeAsync(node);
        await node.SendAsync("POST", "/v1/versions/jobs/1.0/stop", """{"obsolete":false,"force":true}""");
        await node.UntilAsync(() => node.Version(One.Key)!.State == AppVersionState.Available);
        await node.SendAsync("POST", "/v1/guests", """{"application":"jobs","version":"1.0"}""");
        await node.UpgradeAsync(One.Key, UpgradeState.Succeeded);
        await node.UntilAsync(() => LastOf(One) == "1.0 DrainWorker");
        Assert.DoesNotContain("1.0 StartWorker", _sent);

        await node.SendAsync("POST", "/v1/versions/jobs/rollback", """{"version":"2.0"}""");

        await node.UntilAsync(() => LastOf(One) == "1.0 StartWorker" && node.Guests.Of(Two.Key) is null);
    }

    [Fact]
    public async Task Worker_PlacedOnAnotherNode_StopsAndStaysOffInTheNextVersion()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        RecordCommands(node);
        await node.RunAsync(One);
        await node.UntilAsync(() => LastOf(One) == "1.0 StartWorker");

        await node.SendAsync("PUT", "/v1/deployments/jobs/worker", """{"runsWorker":false}""");
        Assert.Equal("1.0 StopWorker", LastOf(One));
        await node.RunAsync(Two);
        await node.UntilAsync(() => node.Version(Two.Key)!.IsDefault && LastOf(One) == "1.0 DrainWorker");
        Assert.DoesNotContain("2.0 StartWorker", _sent);

        await node.SendAsync("PUT", "/v1/deployments/jobs/worker", """{"runsWorker":true}""");
        await node.UntilAsync(() => LastOf(Two) == "2.0 StartWorker");
        Assert.Equal("1.0 DrainWorker", LastOf(One));
    }

    // The old worker is only drained, so that a long job does not delay the new one.
    private async Task UpgradeAsync(NodeHarness node)
    {
        RecordCommands(node);
        await node.RunAsync(One);
        await node.RunAsync(Two);
        await node.UntilAsync(() => LastOf(One) == "1.0 DrainWorker" && LastOf(Two) == "2.0 StartWorker");
        Assert.DoesNotContain("1.0 StopWorker", _sent);
        _sent.Clear();
    }

    private void RecordCommands(NodeHarness node) =>
        node.Guests.Hook = (key, command) =>
        {
            _sent.Enqueue($"{key.Version} {command.Environment.GetValueOrDefault("VM_PHASE") ?? command.Kind.ToString()}");
            return new CommandResult(0, "");
        };

    private string? LastOf(TestRelease release) =>
        _sent.LastOrDefault(line => line.StartsWith($"{release.Key.Version} ", StringComparison.Ordinal));

    private static TestRelease Jobs(string version) =>
        TestRelease.Of("jobs", version, manifest => manifest with { Worker = ["bin/server", "work"] });
}
