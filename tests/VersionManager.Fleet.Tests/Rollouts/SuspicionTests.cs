using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

/// <summary>Where the clients are while a rollout waits for an operator.</summary>
public sealed class SuspicionTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Suspicion_InTheLastWave_ReturnsEveryWaveUntilOneApproval(bool isCutover, bool isClustered)
    {
        var fleet = new ModelFleet(
            new() { Times = new(Bake: 30) },
            isCutover ? Fleets.Store with { Clustered = isClustered } : null
        );
        fleet.Nodes[4].DeniesAccess = true;
        var shell = new ModelShell(fleet);

        AssertReturned(fleet, fleet.Finish(shell.Driver().StartAsync(Token)));
        Assert.InRange((fleet.Clock.GetUtcNow() - fleet.Clock.Start).TotalSeconds, 5, 20);
        Assert.Equal(isCutover ? 0 : 5, shell.Disconnected.Count);
        AssertReturned(fleet, FinishWithClients(fleet, Driver(fleet).ResumeAsync(Token)));
        Assert.Null(fleet.Latest.Open().Gates.Accepted);

        Assert.Equal(RolloutState.Completed, FinishWithClients(fleet, Driver(fleet).ApproveAsync(Token)).State);
        Assert.Equal(8, fleet.Latest.Open().Gates.Accepted?.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Suspicion_DuringTheBake_EndsItAndApprovalSkipsNoScript(bool isUrgent)
    {
        var fleet = new ModelFleet(new() { Times = new(Bake: 120), ScriptGates = 1 });
        var shell = new ModelShell(fleet) { Gate = step => Task.FromResult(step.Phase == "Bake" ? "The script ran." : null) };
        Task<AppRollout> run = shell.Driver().StartAsync(Token);
        fleet.Pass(20);
        (fleet.Nodes[2].DeniesAccess, fleet.Nodes[2].UsesMoreMemory) = (isUrgent, !isUrgent);
        fleet.Pass(30);

        Assert.Equal(isUrgent, run.IsCompleted);
        AssertReturned(fleet, fleet.Finish(run));
        Assert.EndsWith("The script ran.", fleet.Finish(shell.Driver().ApproveAsync(Token)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(RolloutState.Paused)]
    [InlineData(RolloutState.Suspended)]
    public void PlannedWait_KeepsTheClientsUntilASuspicionArises(RolloutState state)
    {
        var fleet = new ModelFleet(new() { RequireApproval = true });
        Task<AppRollout> run = Driver(fleet).StartAsync(Token);
        fleet.Pass(10);
        RolloutDriver unaware = Driver(fleet);
        if (state == RolloutState.Suspended)
            fleet.Finish(Driver(fleet).SuspendAsync("lunch", Token));
        Assert.Equal(Fleets.New, fleet.Nodes[0].Active);

        fleet.Nodes[0].DeniesAccess = true;
        fleet.Pass(10);

        AssertReturned(fleet, fleet.Finish(unaware.ApproveAsync(Token)), state);
        fleet.Finish(Driver(fleet).StopAsync("no", skipsUnreachable: false, Token));
        Assert.Equal(RolloutState.RolledBack, fleet.Finish(run).State);
    }

    [Fact]
    public void Suspend_AfterASuspicionAtTheTimeout_LeavesTheClientsOnTheOldVersion()
    {
        var fleet = new ModelFleet(new() { Times = new(SampleTimeout: 2) });
        fleet.Nodes[0].UsesMoreMemory = true;

        AssertReturned(fleet, fleet.Finish(Driver(fleet).StartAsync(Token)));
        AssertReturned(fleet, fleet.Finish(Driver(fleet).SuspendAsync("later", Token)), RolloutState.Suspended);
    }

    [Theory]
    [InlineData("no traffic", "The gates had too little data")]
    [InlineData("first deployment", "The gates were inconclusive")]
    [InlineData("no reverse hook", "Switching back would lose")]
    public void Pause_WithoutASuspicionOrASafeWayBack_KeepsTheClientsAndSaysSo(string situation, string reason)
    {
        var fleet = new ModelFleet(
            new() { Times = new(SampleTimeout: 1), AcceptDataLoss = true },
            situation == "no reverse hook" ? Fleets.Store with { Hooks = new() { Migrate = ["copy"] } } : null,
            snapshot: Fleets.Of(1).With("n1", node => situation == "first deployment" ? node with { Active = null } : node)
        );
        ModelNode only = fleet.Nodes[0];
        (only.IsIdle, only.DeniesAccess) = (situation == "no traffic", situation != "no traffic");

        AppRollout rollout = fleet.Finish(Driver(fleet).StartAsync(Token));

        Assert.Equal((RolloutState.Paused, Fleets.New), (rollout.State, only.Active));
        Assert.StartsWith($"2.0 keeps its clients on n1. {reason}", rollout.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Suspicion_CutoverBackFails_SaysThatClientsStay()
    {
        var fleet = new ModelFleet(new(), Fleets.Store);
        fleet.Nodes[0].DeniesAccess = true;
        var shell = new ModelShell(fleet);
        Task<AppRollout> run = shell.Driver().StartAsync(Token);
        fleet.Until(() => fleet.Nodes[0].Active == Fleets.New);
        shell.SwitchProblem = new(ProblemCode.DiskFull, "The disk is full.", null, 507);

        Assert.Matches("still has clients.*disk is full", Assert.Throws<NodeException>(() => fleet.Finish(run)).Message);
        fleet.Finish(Driver(fleet).StopAsync("no", skipsUnreachable: false, Token));
        Assert.Equal(Fleets.Old, fleet.Nodes[0].Active);
    }

    [Fact]
    public void View_OfVersionsWithSeparateData_SaysWhereTheWritesAre()
    {
        RolloutRecord first = Fleets.Of(1).Plan(Fleets.Web with { State = ["/data"] }, new());
        RolloutRecord paused = first.Enter(RolloutPlan.Require(first), 1).Pause("401") with { IsSuspected = true };

        Assert.Matches("stays there.*only through a migrate hook", RolloutView.Of(paused, _ => null).Message);
    }

    private static RolloutDriver Driver(ModelFleet fleet) => new ModelShell(fleet).Driver();

    private static AppRollout FinishWithClients(ModelFleet fleet, Task<AppRollout> run)
    {
        fleet.Until(() => fleet.Nodes.All(node => node.Active == Fleets.New && node.Record!.IsOpen));
        return fleet.Finish(run);
    }

    private static void AssertReturned(ModelFleet fleet, AppRollout rollout, RolloutState state = RolloutState.Paused)
    {
        Assert.Equal(state, rollout.State);
        Assert.All(fleet.Nodes, node => Assert.Equal(Fleets.Old, node.Active));
        Assert.Matches("^The clients of n1.* are back on 1.0", rollout.Message);
    }
}
