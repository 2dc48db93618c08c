using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Cutovers;

/// <summary>Cutovers that wait for an operator after their pre-copy. <see cref="ClusterTests"/> has those of clusters.</summary>
public sealed class CopyOnlyTests : IAsyncLifetime
{
    private static readonly CommandResult Ready = new(0, """{"ready":true,"lagBytes":4096}""");
    private readonly ConcurrentQueue<IReadOnlyDictionary<string, string>> _runs = new();
    private volatile CommandResult _report = Ready;
    private volatile string? _failingPhase;
    private NodeHarness _node = null!;

    private CutoverInfo Shown => _node.Traffic().Cutover!;

    public async ValueTask InitializeAsync()
    {
        _node = await NodeHarness.StartAsync();
        await _node.RunBothAsync(manifest => manifest with { Hooks = manifest.Hooks with { Follow = ["/follow"] } });
        _node.Guests.Hook = Run;
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Switch_DaysAfterTheCopy_RepeatsCheckAndPreCopyWithItsOwnLimit()
    {
        CutoverInfo copy = await _node.CopyAsync(Two, "\"maxPauseMilliseconds\":1");
        await _node.UntilAsync(() => Shown.LagBytes == 4096);
        _node.Clock.Advance(TimeSpan.FromDays(3));
        _report = new(0, """{"ready":true,"lagBytes":7}""");
        await SkipUntilAsync(() => Shown.LagBytes == 7);
        Assert.Equal(One.Version, _node.Open());
        Assert.EndsWith("Switch-AppVersion db 2.0", _node.Traffic().Reason, StringComparison.Ordinal);
        Assert.True(await _node.ShownUpgradeAsync() is { State: UpgradeState.Waiting, AwaitsOperator: true });
        Assert.False(_node.Get<VersionTable>().View.TrafficOf("db").Pending!.IsCopied);

        CutoverInfo done = await _node.SwitchAsync(Two, "\"maxPauseMilliseconds\":54321");

        Assert.True(done is { State: CutoverState.Committed, CopyOnly: false, IsWaiting: false });
        Assert.Equal(
            "check precopy check precopy pause final verify resume cleanup",
            string.Join(' ', _runs.Select(run => run["VM_PHASE"]).Where(phase => phase != "waiting"))
        );
        Assert.All(_runs, run => Assert.Equal(copy.Id, run["VM_CUTOVER_ID"]));
        Assert.Equal("54321", _runs.Single(run => run["VM_PHASE"] == "final")["VM_MAX_PAUSE_MS"]);
    }

    [Fact]
    public async Task Copy_ToTheOlderVersion_WaitsAndSwitchesBack()
    {
        await _node.SwitchAsync(Two);
        await _node.CopyAsync(One);
        Assert.Equal((Two.Version, null), (_node.Open(), _node.Traffic().RollbackReady));
        await _node.SwitchAsync(One);
        Assert.Equal(One.Version, _node.Open());
    }

    [Fact]
    public async Task Plan_WhoseCheckFails_KeepsTheCopy()
    {
        CutoverInfo copy = await _node.CopyAsync(Two);
        _failingPhase = "check";
        Assert.Equal(ProblemCode.HookFailed, (await _node.RefusalAsync("POST", "/v1/traffic/db/plan", To(Two))).Code);
        Assert.All(_runs, run => Assert.Equal(copy.Id, run["VM_CUTOVER_ID"]));
        Assert.True(Shown.IsWaiting);
    }

    [Theory]
    [InlineData(SwitchPath)]
    [InlineData("/v1/migrations/db")]
    public async Task Cancel_WhileItWaits_CleansUp(string path)
    {
        await _node.CopyAsync(Two);
        await _node.SendAsync("DELETE", path);
        await AssertAbortedAsync(CutoverRules.Cancelled);
    }

    [Fact]
    public async Task Probe_NotReady_AbortsWithItsMessage()
    {
        await _node.CopyAsync(Two);
        _report = new(0, """{"ready":false,"message":"The slot was lost."}""");
        await AssertAbortedAsync("The copy is no longer usable. The slot was lost.");
    }

    [Fact]
    public async Task Probe_ThatFails_AbortsOnlyAfterFiveMinutesInARow()
    {
        var failure = new CommandResult(1, "too many clients");
        _report = failure;
        await _node.CopyAsync(Two);
        await _node.UntilAsync(() => Shown.Message is not null);
        _report = Ready;
        await SkipUntilAsync(() => Shown.LagBytes is not null);
        _node.Clock.Advance(TimeSpan.FromMinutes(6));
        _report = failure;
        await SkipUntilAsync(() => Shown.Message is not null);
        Assert.True(Shown.IsWaiting);

        _node.Clock.Advance(TimeSpan.FromMinutes(5));
        await AssertAbortedAsync("has failed for 5 minutes: too many clients");
    }

    [Fact]
    public async Task Target_ThatExits_Aborts()
    {
        await _node.CopyAsync(Two);
        _node.Get<VersionTable>().SetNotRunning(Two, "It crashed.");
        await AssertAbortedAsync("The guest of 2.0 exited.");
    }

    [Fact]
    public async Task Daemon_ThatRestarts_AbortsAndSaysWhy()
    {
        await _node.CopyAsync(Two);
        await _node.StopAsync();
        FakeGuestHost guests = _node.Guests.Survivors();
        guests.Hook = Run;
        _node = await NodeHarness.StartAsync(_node.Root, guests);
        await _node.UntilOpenAsync(One);
        await _node.UntilAsync(() => Shown.State == CutoverState.Aborted && _runs.Any(IsCleanup));
        Assert.Equal("The cutover leader's daemon stopped.", Shown.Reason);
    }

    [Fact]
    public async Task Requests_ThatDoNotFit_AreRefusedAndChangeNothing()
    {
        const string Skip = "\"skipMigration\":true,\"acceptDataLoss\":true";
        await AssertRefusedAsync(SwitchPath, To(Two, "\"copyOnly\":true"), ProblemCode.InvalidRequest);
        await AssertRefusedAsync(CopyPath, To(Two, Skip), ProblemCode.CutoverBlocked);
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync("POST", CopyPath, To(One))).Status);

        var copied = new TaskCompletionSource();
        _node.Guests.During = (_, token) => copied.Task.WaitAsync(token);
        await _node.SendAsync("POST", CopyPath, To(Two));
        await AssertRefusedAsync(SwitchPath, To(Two), ProblemCode.CutoverBlocked);
        copied.SetResult();
        await _node.UntilAsync(() => Shown.IsWaiting);

        await AssertRefusedAsync(CopyPath, To(Two), ProblemCode.CutoverInProgress);
        await AssertRefusedAsync(SwitchPath, To(One), ProblemCode.CutoverInProgress);
        await AssertRefusedAsync(SwitchPath, To(Two, Skip), ProblemCode.CutoverBlocked);
        Assert.True(Shown.IsWaiting);
    }

    private static bool IsCleanup(IReadOnlyDictionary<string, string> run) =>
        run["VM_PHASE"] == "cleanup" && run["VM_OUTCOME"] == "aborted";

    private async Task AssertRefusedAsync(string path, string body, ProblemCode code) =>
        Assert.Equal(code, (await _node.RefusalAsync("POST", path, body)).Code);

    private async Task AssertAbortedAsync(string reason)
    {
        await SkipUntilAsync(() => Shown.State == CutoverState.Aborted);
        Assert.EndsWith(reason, Shown.Reason, StringComparison.Ordinal);
        Assert.Contains(_runs, IsCleanup);
        Assert.Equal(One.Version, _node.Open());
    }

    private Task SkipUntilAsync(Func<bool> condition) =>
        _node.UntilAsync(() =>
        {
            if (condition())
                return true;
            _node.Clock.Advance(TimeSpan.FromSeconds(1));
            return false;
        });

    private CommandResult Run(ReleaseKey key, GuestCommand command)
    {
        if (command.Environment.ContainsKey("VM_CUTOVER_ID"))
            _runs.Enqueue(command.Environment);
        string phase = command.Environment["VM_PHASE"];
        return phase == "waiting" ? _report : new CommandResult(phase == _failingPhase ? 1 : 0, "");
    }
}
