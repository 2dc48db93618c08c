using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

public sealed class DriverFaultTests
{
    private static readonly RolloutOptions Options = new()
    {
        Waves = ["2"],
        Retire = true,
        Times = new(Observe: 1, Bake: 1),
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 15)];

    [Theory]
    [InlineData(false, RolloutState.Completed)]
    [InlineData(false, RolloutState.RolledBack)]
    [InlineData(true, RolloutState.Completed)]
    [InlineData(true, RolloutState.RolledBack)]
    public void TakeOver_DriverLostAtEachRevision_Finishes(bool isCutover, RolloutState expected)
    {
        for (int revisions = 1; ; revisions++)
        {
            var fleet = new ModelFleet(Options, isCutover ? Fleets.Store : Fleets.Web, revisions);
            fleet.Nodes[4].ReturnsErrors = expected == RolloutState.RolledBack;
            var first = new ModelShell(fleet);
            Task<AppRollout> run = first.Driver().StartAsync(Token);
            fleet.Until(() => first.Revisions >= revisions || run.IsCompleted);
            first.IsCutOff = true;
            bool isLast = run.IsCompleted;
            // A renewal that is still in flight would be a sign of life.
            fleet.Pass(0.1);

            fleet.Finish(new ModelShell(fleet, "bob@ci").Driver().TakeOverAsync(Token));
            // The laptop comes back with an outdated view.
            first.IsCutOff = false;

            Assert.Equal(expected, fleet.Finish(run).State);
            AssertConverged(fleet, expected);
            if (isLast)
                return;
        }
    }

    [Fact]
    public void Start_EtcdUnavailableAtTheCutover_HoldsInsteadOfRollingBack()
    {
        var fleet = new ModelFleet(Options, Fleets.Store);
        var shell = new ModelShell(fleet) { SwitchProblem = new(ProblemCode.CoordinatorUnavailable, "No quorum.", null, 503) };

        NodeException error = Assert.Throws<NodeException>(() => fleet.Finish(shell.Driver().StartAsync(Token)));

        Assert.Equal(NodeErrorKind.RolloutInterrupted, error.Kind);
        Assert.Equal(RolloutState.Completed, fleet.Finish(new ModelShell(fleet).Driver().TakeOverAsync(Token)).State);
    }

    [Fact]
    public void Rollback_FirstDeploymentCannotBeStopped_StaysOpen()
    {
        FleetSnapshot empty = Fleets.Of(5).With("odd", node => node with { Active = null, Versions = [] });
        var fleet = new ModelFleet(new() { ScriptGates = 1, Canary = ["n1"] }, snapshot: empty);
        fleet.Nodes[0].HasOldVersion = false;
        var shell = new ModelShell(fleet)
        {
            Gate = _ => Task.FromResult<string?>("No."),
            StopProblem = new(ProblemCode.DiskFull, "The disk is full.", null, 507),
        };

        NodeException error = Assert.Throws<NodeException>(() => fleet.Finish(shell.Driver().StartAsync(Token)));

        Assert.Contains("The disk is full.", error.Message, StringComparison.Ordinal);
        Assert.Equal(RolloutState.RollingBack, fleet.Latest.Open().State);
    }

    [Fact]
    public void Start_ShellLosesItsNetworkForAWhile_DoesNotBlameTheNodes()
    {
        var fleet = new ModelFleet(Options);
        var shell = new ModelShell(fleet);
        Task<AppRollout> run = shell.Driver().StartAsync(Token);
        fleet.Pass(1);
        shell.IsCutOff = true;
        fleet.Pass(40);
        shell.IsCutOff = false;

        fleet.Finish(run);

        AssertConverged(fleet, RolloutState.Completed);
    }

    [Theory]
    [InlineData(40, RolloutState.Completed)]
    [InlineData(70, RolloutState.RolledBack)]
    public void Start_DaemonOfTheCanaryRestartsSlowly_WaitsForAMinute(int seconds, RolloutState expected)
    {
        var fleet = new ModelFleet(Options);
        Task<AppRollout> run = new ModelShell(fleet).Driver().StartAsync(Token);
        fleet.Until(() => fleet.Nodes[0].Active == Fleets.New);
        fleet.Nodes[0].IsDaemonStopped = true;
        fleet.Pass(seconds);
        fleet.Nodes[0].IsDaemonStopped = false;

        Assert.Equal(expected, fleet.Finish(run).State);
    }

    [Fact]
    public void Start_CanaryIsSilentAfterARestart_RollsBackWithinTheShortTimeout()
    {
        var fleet = new ModelFleet(Options with { Times = new(Observe: 300) });
        _ = new ModelShell(fleet).Driver().StartAsync(Token);
        fleet.Until(() => fleet.Nodes[0].Active == Fleets.New);
        fleet.Nodes[0].IsDaemonStopped = true;
        fleet.Pass(5);
        fleet.Nodes[0].IsDaemonStopped = false;
        fleet.Pass(5);

        fleet.Nodes[0].IsPartitioned = true;
        fleet.Pass(20);

        Assert.True(fleet.Latest.Open().IsAborted);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Operators_UnderPartitionsAndRestarts_Converge(int seed)
    {
        var fleet = new ModelFleet(
            Options with
            {
                FailureBudget = $"{seed % 3}",
            },
            seed % 2 == 0 ? Fleets.Store : Fleets.Web,
            seed
        );
        bool isBad = seed % 5 == 0;
        fleet.Nodes[0].ReturnsErrors = isBad;
        ModelShell[] shells = [new(fleet), new(fleet, "bob@ci")];
        List<Task<AppRollout>> runs = [shells[0].Driver(approvalTimeout: TimeSpan.Zero).StartAsync(Token)];
        for (int round = 0; round < 12; round++)
        {
            fleet.Pass(fleet.Random.NextDouble() * (1 + round));
            Disturb(fleet, shells[fleet.Random.Next(shells.Length)], runs);
        }

        Array.ForEach(fleet.Nodes, node => node.IsPartitioned = false);
        Array.ForEach(shells, shell => shell.IsCutOff = false);
        fleet.Until(() => runs.All(run => run.IsCompleted));
        RolloutState outcome = fleet.Finish(shells[0].Driver().TakeOverAsync(Token)).State;

        Assert.All(runs.Where(run => !run.IsCompletedSuccessfully), run =>
            Assert.IsType<NodeException>(run.Exception?.InnerException)
        );
        AssertConverged(fleet, isBad ? RolloutState.RolledBack : outcome);
        Assert.False(isBad && fleet.Nodes[1..].Any(node => node.Stage > MemberStage.Waiting), "A bad release left the canary.");
    }

    private static void Disturb(ModelFleet fleet, ModelShell shell, List<Task<AppRollout>> runs)
    {
        ModelNode node = fleet.Nodes[fleet.Random.Next(fleet.Nodes.Length)];
        RolloutDriver driver = shell.Driver(force: fleet.Random.Next(3) == 0, TimeSpan.Zero);
        switch (fleet.Random.Next(20))
        {
            case < 7:
                node.IsPartitioned = !node.IsPartitioned;
                break;
            case < 9:
                shell.IsCutOff = !shell.IsCutOff;
                break;
            case < 12:
                node.Release(node.Lock?.Token);
                break;
            case < 17:
                runs.Add(driver.ResumeAsync(Token));
                break;
            case < 19:
                runs.Add(driver.SuspendAsync("wait", Token));
                break;
            default:
                runs.Add(driver.StopAsync("no", skipsUnreachable: false, Token));
                break;
        }
    }

    private static void AssertConverged(ModelFleet fleet, RolloutState expected)
    {
        bool isCompleted = expected == RolloutState.Completed;
        Assert.True(fleet.Latest.Open().IsFinished());
        Assert.All(fleet.Nodes, node =>
            Assert.Equal(
                (expected, isCompleted ? Fleets.New : Fleets.Old, isCompleted),
                (node.Record!.State, node.Active, node.IsRetired)
            )
        );
    }
}
