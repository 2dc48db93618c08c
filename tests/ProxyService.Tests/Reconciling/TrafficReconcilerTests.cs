using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.DataPath;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Reconciling;

/// <summary>The order of the reconciler's steps, and what happens when one fails.</summary>
public sealed class TrafficReconcilerTests
{
    private static readonly ClientFlows Client = new("db", One.Version, IPAddress.Parse("10.0.0.9"), OpenFlows: 1);

    [Theory]
    [InlineData(null, "unwatch 1.0 2.0")]
    [InlineData("final", "unwatch 1.0")]
    public async Task Cutover_WatchesTheSourceBeforeThePause_DrainsItOnceInside_AndEndsTheWatch(string? failingPhase, string end)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        node.RecordHooks(failingPhase);
        ConcurrentQueue<string> calls = new();
        node.DataPath.Before = call =>
        {
            if (call != "apply")
                calls.Enqueue($"{call} {node.Open()?.ToString() ?? "held"}");
        };
        await node.SwitchAsync(Two);
        await node.UntilAsync(() => calls.Count >= 3);
        Assert.Equal(["watch 1.0 1.0", "disconnect 1.0 held"], calls.SkipLast(1));
        Assert.StartsWith(end, calls.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cutover_WhoseDrainFails_CopiesNothingMoreAndReopensTheSource()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        ConcurrentQueue<string> hooks = node.RecordHooks();
        Fail(node, "disconnect 1.0");
        CutoverInfo cutover = await node.SwitchAsync(Two);
        Assert.Contains("disconnect 1.0 failed", cutover.Reason, StringComparison.Ordinal);
        Assert.DoesNotContain(hooks, hook => hook.Contains("final", StringComparison.Ordinal));
        Assert.Equal((CutoverState.Aborted, One.Version), (cutover.State, node.Open()));
    }

    [Fact]
    public async Task Fence_ThatFails_IsShownAndRetried_BeforeTheVersionIsDeactivated()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        ConcurrentQueue<string> hooks = node.RecordHooks();
        node.DataPath.Native = [Client];
        Fail(node, "disconnect 1.0");
        node.Get<VersionTable>().Apply("db", new TrafficEvent.RecordLost());
        await node.UntilAsync(() => node.Get<StatusBoard>().Of("db").Failures.ContainsValue("disconnect 1.0 failed"));
        Assert.Empty(hooks);
        node.DataPath.Before = _ => { };
        await node.UntilAsync(() => hooks.Contains("1.0 /deactivate deactivate held"));
        Assert.Empty(node.DataPath.Native);
        await node.UntilAsync(() => node.Get<StatusBoard>().Of("db").Failures.IsEmpty);
    }

    [Fact]
    public async Task Generation_ThatTheKernelRejects_FailsItsWaiters_AndIsAppliedLater()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.RoutesAsync();
        Fail(node, "apply");
        node.Get<VersionTable>().Apply("db", new TrafficEvent.RecordLost());
        RefusalException error = await Assert.ThrowsAsync<RefusalException>(() =>
            node.Get<TrafficReconciler>().WaitForRoutesAsync(NodeHarness.Cancellation)
        );
        Assert.Contains("apply failed", error.Message, StringComparison.Ordinal);
        node.DataPath.Before = _ => { };
        await node.UntilAsync(() => node.Open() is null);
    }

    [Fact]
    public async Task Daemon_ThatRestarts_FencesTheStaleVersionAgain()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.SwitchAsync(Two);
        await using NodeHarness next = await node.KilledAsync(node.Guests.Survivors());
        next.DataPath.Native = [Client];
        await next.Daemon.StartAsync(NodeHarness.Cancellation);
        await next.UntilAsync(() => next.DataPath.Native.Count == 0);
        await next.UntilOpenAsync(Two);
    }

    [Fact]
    public async Task Reconciler_ThatHasStopped_ConfirmsNoFence()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        TrafficReconciler reconciler = node.Get<TrafficReconciler>();
        await reconciler.StopAsync(NodeHarness.Cancellation);
        node.Get<VersionTable>().Apply("db", new TrafficEvent.RecordLost());
        await Assert.ThrowsAsync<RefusalException>(() => reconciler.WaitForAdmissionAsync(One, NodeHarness.Cancellation));
        Assert.NotNull(await reconciler.WaitForRoleAsync(One, NodeHarness.Cancellation));
    }

    private static void Fail(NodeHarness node, string failing) =>
        node.DataPath.Before = call =>
        {
            if (call == failing)
                throw new IOException($"{call} failed");
        };
}
