using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Control;

/// <summary>Commands in a version that is stored but not running.</summary>
public sealed class OneOffCommandTests
{
    private const string Route = "/v1/guests/router/1.0/commands",
        Command = """{"command":["console"],"timeoutSeconds":5}""";

    private static readonly TestRelease One = TestRelease.Of("router", "1.0");

    private readonly TaskCompletionSource<CommandResult> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Command_InAStoredVersion_RunsInAGuestThatNeverServes()
    {
        await using NodeHarness node = await StoredAsync();
        Task<string> response = await OpenConsoleAsync(node);
        Assert.Empty((await node.RoutesAsync()).Ports);
        Assert.Equal(GuestState.Starting, Assert.Single(node.Guests.OneOffs).State);

        _exit.SetResult(new CommandResult(3, ""));

        Assert.Contains("\"exitStatus\":3", await response, StringComparison.Ordinal);
        Assert.Null(node.Guests.Of(One.Key));
    }

    [Fact]
    public async Task Command_WhileAnotherRuns_IsRefused()
    {
        await using NodeHarness node = await StoredAsync();
        Task<string> response = await OpenConsoleAsync(node);

        Assert.Equal(ProblemCode.VersionInUse, (await node.RefusalAsync("POST", Route, Command)).Code);

        Assert.Single(node.Guests.OneOffs);
        _exit.SetResult(new CommandResult(0, ""));
        await response;
    }

    [Fact]
    public async Task Start_WhileACommandRuns_StopsTheCommandFirst()
    {
        await using NodeHarness node = await StoredAsync();
        Task<string> response = await OpenConsoleAsync(node);

        node.UpgradeRunner.Request(One.Key, source: null, isolation: null);
        await node.UpgradeAsync(One.Key, UpgradeState.Succeeded);

        Assert.Contains("has stopped this command", await response, StringComparison.Ordinal);
        Assert.Empty(node.Guests.OneOffs);
        Assert.Equal(GuestState.Running, Assert.Single(node.Guests.All).State);
    }

    [Fact]
    public async Task Retry_OfAFailedStart_WaitsForTheRepair()
    {
        await using NodeHarness node = await StoredAsync();
        node.Guests.Before = (step, _, _) =>
            step == UpgradeStep.Start && !_exit.Task.IsCompleted
                ? throw new RefusalException(ProblemCode.GuestFailed, "It exited.")
                : Task.CompletedTask;
        node.UpgradeRunner.Request(One.Key, source: null, isolation: null);
        UpgradeInfo waiting = await node.UpgradeAsync(One.Key, UpgradeState.Waiting);
        Task<string> response = await OpenConsoleAsync(node);

        await node.PassAsync(waiting.NextAttempt!.Value.AddSeconds(5) - node.Clock.GetUtcNow());
        _exit.SetResult(new CommandResult(0, ""));

        Assert.Contains("\"exitStatus\":0", await response, StringComparison.Ordinal);
        await node.UpgradeAsync(One.Key, UpgradeState.Succeeded);
    }

    [Fact]
    public async Task Command_AfterAStartWithAnotherIsolation_KeepsThat()
    {
        await using NodeHarness node = await StoredAsync();
        node.Guests.Before = (step, _, _) =>
            step == UpgradeStep.Start ? throw new RefusalException(ProblemCode.GuestFailed, "It exited.") : Task.CompletedTask;
        node.UpgradeRunner.Request(One.Key, source: null, Isolation.Uml);
        await node.UpgradeAsync(One.Key, UpgradeState.Waiting);

        Task<string> response = await OpenConsoleAsync(node);

        Assert.Equal(Isolation.Uml, Assert.Single(node.Guests.OneOffs).Isolation);
        _exit.SetResult(new CommandResult(0, ""));
        await response;
    }

    [Fact]
    public async Task Restart_OfTheDaemon_RemovesTheGuest()
    {
        await using NodeHarness node = await StoredAsync();
        await node.Get<OneOffGuests>().BootAsync(One.Key, isolation: null, NodeHarness.Cancellation);

        await using NodeHarness next = await node.KilledAndStartedAgainAsync();

        await next.Get<OneOffGuests>().WaitAsync(One.Key, NodeHarness.Cancellation);
        Assert.Null(next.Guests.Of(One.Key));
    }

    private static async Task<NodeHarness> StoredAsync()
    {
        NodeHarness node = await NodeHarness.StartAsync();
        await node.PublishAsync(One, start: false);
        return node;
    }

    private async Task<Task<string>> OpenConsoleAsync(NodeHarness node)
    {
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Guests.Stream = (_, cancellation) =>
        {
            opened.SetResult();
            return _exit.Task.WaitAsync(cancellation);
        };
        Task<string> response = SendAsync();
        await opened.Task.WaitAsync(NodeHarness.Patience, NodeHarness.Cancellation);
        return response;

        async Task<string> SendAsync() => Encoding.UTF8.GetString((await node.SendAsync("POST", Route, Command)).Body);
    }
}
