using FakeNode;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Cutovers;
using VersionManager.Fleet.Rollbacks;
using static VersionManager.Fleet.Tests.CannedFleet;

namespace VersionManager.Fleet.Tests.Rollbacks;

public sealed class RollbackPlannerTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    private RollbackPlanner Planner => new(new(null, false, false, [], []), fleet.Work);

    [Fact]
    public async Task Plan_VersionActiveOnOneNode_BothPlansSwitchOnlyThatOne()
    {
        fleet.Reset("2.0");
        fleet[0].On("GET /v1/traffic", Traffic("1.0"));

        RollbackPlan? undo = await UndoAsync();

        Assert.Equal(["n1", "n2"], undo!.Nodes.Select(step => step.Node.Name));
        Assert.All(
            [undo.Cutovers, await SwitchBackAsync()],
            cutovers => Assert.Equal(["n2 1.0"], cutovers.Select(each => $"{each.Coordinator} {each.Request.Version}"))
        );
        Assert.Empty(fleet.Changes);
    }

    [Fact]
    public async Task Plan_CutoverToTheVersionRuns_UndoListsItAndRolloutCancelsIt()
    {
        fleet.Reset("1.0");
        CannedAnswer running = Traffic("1.0", Cutover(CutoverState.Running));
        // The cutover commits before the cancellation arrives.
        fleet[0].On("GET /v1/traffic", running, running, Traffic("2.0"));

        Assert.Equal("n1", Assert.Single((await UndoAsync())!.Switching).Name);
        Assert.Empty(fleet.Changes);

        Assert.Equal("n1", Assert.Single(await SwitchBackAsync()).Coordinator.Name);
        Assert.Equal(["n1 switch"], fleet.Changes);
    }

    [Fact]
    public async Task PlanUndo_OneNodeCannotSwitchBack_NoPlan()
    {
        fleet.Reset("2.0");
        fleet[1].On("POST /v1/traffic/web/plan", CannedAnswer.Problem("DataLossNotAccepted", "No reverse hook.", 409));

        Assert.Null(await UndoAsync());

        Assert.Equal("n2", Assert.IsType<ProblemException>(Assert.Single(fleet.Output.Errors)).Node);
    }

    private Task<RollbackPlan?> UndoAsync() => Planner.PlanUndoAsync("web", fleet.Nodes, [null], false, false);

    private Task<IReadOnlyList<PlannedCutover>> SwitchBackAsync() =>
        Planner.PlanSwitchBackAsync("web", fleet.Nodes, new(2, 0), new(1, 0));
}
