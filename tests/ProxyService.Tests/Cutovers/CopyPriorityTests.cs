using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Tests.Fakes;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Cutovers;

public sealed class CopyPriorityTests
{
    [Fact]
    public async Task Switch_LowersTheTargetsWeight_OnlyInThePreCopy()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        Dictionary<string, int> weights = [];
        node.Guests.Hook = (_, command) =>
        {
            weights[command.Environment["VM_PHASE"]] = node.Guests.Weights.GetValueOrDefault(Two, 100);
            return new CommandResult(0, "");
        };

        await node.SwitchAsync(Two);

        Assert.Equal([KeyValuePair.Create("precopy", 25)], weights.Where(each => each.Value != 100));
    }

    [Fact]
    public async Task Rollback_WhoseHookRunsInTheActiveGuest_LeavesThatItsWeight()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        await node.SwitchAsync(Two);
        (int Active, int Target) weights = default;
        node.Guests.Hook = (_, command) =>
        {
            if (command.Environment["VM_PHASE"] == "precopy")
                weights = (node.Guests.Weights[Two], node.Guests.Weights[One]);
            return new CommandResult(0, "");
        };

        await node.SwitchAsync(One);

        Assert.Equal((100, 25), weights);
    }

    [Fact]
    public async Task PreCopy_ThatFails_RestoresTheWeight()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        node.RecordHooks("precopy");

        CutoverInfo cutover = await node.SwitchAsync(Two);

        Assert.Equal((CutoverState.Aborted, 100), (cutover.State, node.Guests.Weights[Two]));
    }

    [Theory]
    [InlineData(0.6, null, 25)]
    [InlineData(0.5, null, 100)]
    [InlineData(null, null, 100)]
    [InlineData(0.6, 4096L, 100)]
    public async Task PreCopy_GetsItsFullWeight_IfItStallsOrReplicates(double? progress, long? lag, int expected)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunBothAsync();
        TaskCompletionSource<Action<CommandProgress>> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource copied = new(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Guests.During = (command, token) =>
            command.Environment["VM_PHASE"] == "precopy" && started.TrySetResult(command.Progress!)
                ? copied.Task.WaitAsync(token)
                : Task.CompletedTask;
        Task<CutoverInfo> switching = node.SwitchAsync(Two);
        Action<CommandProgress> report = await started.Task;

        report(new(0.5, "copying"));
        node.Clock.Advance(TimeSpan.FromSeconds(1));
        node.Clock.Advance(TimeSpan.FromSeconds(7));
        report(new(progress, "copying", lag));
        node.Clock.Advance(TimeSpan.FromSeconds(8));
        int weight = node.Guests.Weights[Two];
        copied.SetResult();
        await switching;

        Assert.Equal(expected, weight);
    }
}
