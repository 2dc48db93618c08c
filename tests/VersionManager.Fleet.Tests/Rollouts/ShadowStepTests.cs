using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

public sealed class ShadowStepTests
{
    private static readonly RolloutOptions Compared = new() { Shadow = new(new(""), new(Ignore: ["$.now"])) };
    private static readonly RolloutOptions Rehearsed = new() { Shadow = new(new(""), null) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("n2", false, "n2")]
    [InlineData("0", false, "n1")]
    [InlineData("n2", true, "n1 n2 n3")]
    public void Plan_Shadow_FollowsTheUploadOnCanariesOrPeers(string canary, bool hasPeers, string expected)
    {
        FleetSnapshot fleet = Fleets.Of(3).With("n1", node => node with { Peers = hasPeers ? ["192.0.2.2"] : [] });

        var plan = RolloutPlan.Require(fleet.Plan(Fleets.Web, Compared with { Canary = [canary] }));

        Assert.Equal((StepKind.Shadow, expected), (plan.Steps[1].Kind, string.Join(' ', plan.Steps[1].Nodes)));
        Assert.Empty(plan.Steps[1].Nodes.Except(plan.Steps[0].Nodes));
        Assert.Equal(["$.now"], plan.Shadow!.Comparison!.Ignore!);
    }

    [Fact]
    public void Plan_FirstDeployment_WarnsAndHasNoShadow()
    {
        FleetSnapshot fleet = Fleets.Of(1).With("n1", node => node with { Active = null, Versions = [] });

        Assert.Null(RolloutPlan.Require(fleet.Plan(Fleets.Web, Rehearsed)).Shadow);
        Assert.Contains(
            "skipped",
            Assert.Single(new ShadowChecks(Fleets.Web, fleet, Rehearsed).Warnings()),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Problems_ImpossibleShadow_NamesEachCause()
    {
        var other = new ShadowInfo("web", new(3, 0), Fleets.Old, "id", ShadowState.Running, default, default);
        FleetSnapshot fleet = Fleets.Of(2).With("n1", node => node with { Shadow = other });
        var shadow = new ShadowPlan(new("") { Memory = "lots", AllowOutbound = ["tcp/5432"] }, new());

        IEnumerable<string> problems = new ShadowChecks(Fleets.Web, fleet, new() { Canary = ["2"], Shadow = shadow }).Problems();

        Assert.Matches(
            "release with the HTTP gateway.*ShadowMemory.*hostPorts.*no HTTP gateway on n1.*Another version",
            string.Join(' ', problems)
        );
    }

    [Fact]
    public void Rehearsal_ThatCannotProveTheMigration_IsRefusedOrWarnedOf()
    {
        ReleaseManifest release = Fleets.Web with
        {
            Strategy = ReleaseStrategy.Single,
            Hooks = new() { Migrate = ["migrate"] },
        };
        var shared = new ShadowPlan(new("") { AllowOutbound = ["10.0.0.5:5432"] }, null);

        Assert.Matches(
            "cannot be rehearsed",
            new ShadowChecks(release, Fleets.Of(2), new() { Shadow = shared }).Problems().First()
        );
        Assert.Matches("Nothing verifies", Assert.Single(new ShadowChecks(release, Fleets.Of(2), Rehearsed).Warnings()));
    }

    [Theory]
    [InlineData(GateOutcome.Passed, RolloutState.Completed)]
    [InlineData(GateOutcome.Inconclusive, RolloutState.Paused)]
    [InlineData(GateOutcome.Failed, RolloutState.RolledBack)]
    public void Start_Outcome_DecidesBeforeAnyNodeRunsTheVersion(GateOutcome outcome, RolloutState expected)
    {
        var fleet = new ModelFleet(Compared);

        Assert.Equal(expected, fleet.Finish(Shell(fleet, outcome).Driver().StartAsync(Token)).State);
        Assert.Equal(outcome != GateOutcome.Passed, fleet.Nodes.All(node => node.Stage == MemberStage.Waiting));
    }

    [Theory]
    [InlineData(false, RolloutState.RolledBack)]
    [InlineData(true, RolloutState.Completed)]
    public void Paused_AnotherShell_RepeatsOrApprovesTheStep(bool approves, RolloutState expected)
    {
        var fleet = new ModelFleet(Compared);
        fleet.Finish(Shell(fleet, GateOutcome.Inconclusive).Driver().StartAsync(Token));
        RolloutDriver other = Shell(fleet, GateOutcome.Failed, hasRelease: false).Driver();

        Assert.Equal(expected, fleet.Finish(approves ? other.ApproveAsync(Token) : other.ResumeAsync(Token)).State);
    }

    private static ModelShell Shell(ModelFleet fleet, GateOutcome outcome, bool hasRelease = true) =>
        new(fleet)
        {
            HasRelease = hasRelease,
            Shadow = members =>
            {
                Assert.Equal(["n1"], members);
                Assert.All(fleet.Nodes, node => Assert.Equal(MemberStage.Waiting, node.Stage));
                return Task.FromResult(new ShadowOutcome(new GateResult("Comparison", outcome, "As the test says.")));
            },
        };
}
