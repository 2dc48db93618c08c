using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Migrations.MigrationNode;

namespace VersionManager.ProxyService.Tests.Migrations;

/// <summary>After a reboot, the newer version may run long before the one that it is to copy from.</summary>
public sealed class LateSourceTests
{
    // Longer than all attempts of a migration with their backoff, and shorter than a step of the source's start may take.
    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(45);

    private readonly TaskCompletionSource _sourceMayStart = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public async Task Migration_ThatWasDue_WaitsForItsSource(bool hadBegun, bool sourceFailsAtFirst)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        (Task reached, _) = node.HoldAt("migrate");
        if (!hadBegun)
            node.Guests.Before = (step, _, token) => Task.Delay(step == UpgradeStep.Start ? Timeout.Infinite : 0, token);
        await node.PublishAsync(Two, start: true);
        await node.UntilAsync(() => hadBegun ? reached.IsCompleted : node.Guests.Of(Two.Key) is not null);

        await using NodeHarness next = await RebootAsync(node, One.Key, sourceFailsAtFirst);
        next.Guests.Hook = (_, _) => new CommandResult(Runs(next, One.Key) ? 0 : 1, "connection refused");
        await next.Daemon.StartAsync(NodeHarness.Cancellation);
        await next.UntilAsync(() => Runs(next, Two.Key));
        await next.PassAsync(SlowStart);

        Assert.False(next.Get<VersionTable>().View.IsInSync(Two.Key));
        Assert.NotEqual(MigrationState.Failed, next.Migration()?.State);
        if (!sourceFailsAtFirst)
            Assert.Empty(next.Guests.Commands.Started);
        _sourceMayStart.SetResult();
        await next.UpgradeAsync(One.Key, UpgradeState.Succeeded);
        MigrationInfo done = await next.MigrationAsync(MigrationState.Succeeded);
        Assert.Equal((One.Key.Version, 1), (done.From, done.Attempt));
        await next.UpgradeAsync(Two.Key, UpgradeState.Succeeded);
    }

    [Fact]
    public async Task Cutover_ThatWasDue_WaitsForItsSource()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(CutoverNode.Release(CutoverNode.One));
        (Task reached, _) = node.HoldAt("/migrate");
        await node.RunAsync(CutoverNode.Release(CutoverNode.Two, manifest => manifest with { Migration = null }));
        await node.UntilAsync(() => reached.IsCompleted);

        await using NodeHarness next = await RebootAsync(node, CutoverNode.One, sourceFails: false);
        await next.Daemon.StartAsync(NodeHarness.Cancellation);
        await next.UntilAsync(() => Runs(next, CutoverNode.Two));
        await next.PassAsync(SlowStart);

        Assert.Equal(2, next.Get<VersionTable>().View.TrafficOf("db").AttemptsLeft[CutoverNode.Two.Version]);
        _sourceMayStart.SetResult();
        await next.UntilOpenAsync(CutoverNode.Two);
        Assert.Contains("/migrate", next.Guests.Commands.Started);
    }

    private static bool Runs(NodeHarness node, ReleaseKey key) => node.Get<VersionTable>().View.Running.Contains(key);

    /// <summary>The daemon after the reboot, not started yet.</summary>
    private async Task<NodeHarness> RebootAsync(NodeHarness node, ReleaseKey source, bool sourceFails)
    {
        FakeGuestHost guests = node.Guests.Survivors();
        foreach (GuestInfo guest in guests.All)
            await guests.StopAsync(new ReleaseKey(guest.Application, guest.Version), TimeSpan.Zero, NodeHarness.Cancellation);
        guests.Before = (step, key, token) =>
            step != UpgradeStep.Start || key != source || _sourceMayStart.Task.IsCompleted ? Task.CompletedTask
            : sourceFails ? throw new RefusalException(ProblemCode.GuestFailed, "It is still recovering.")
            : _sourceMayStart.Task.WaitAsync(token);
        return await node.KilledAsync(guests);
    }
}
