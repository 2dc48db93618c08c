using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

public sealed class PlannerTests
{
    [Fact]
    public void Plan_OnlyNodesThatMissedTheLatestRollout_OutranksIt()
    {
        RolloutRecord missed = Fleets.Of(3).Plan(Fleets.Web, new()) with { Number = 4, Version = new(1, 5) };

        Assert.Equal(5, (Fleets.Of(1) with { Latest = missed }).Plan(Fleets.Web, new()).Number);
    }

    [Theory]
    [InlineData("", "", "n1 | n2 n3 n4 n5 n6")]
    [InlineData("2", "1 2", "n1 n2 | n3 | n4 n5 | n6")]
    [InlineData("N4", "25%", "n4 | n1 n2 | n3 n5 | n6")]
    [InlineData("", "even", "n2 | n4 n6 | n1 n3 n5")]
    [InlineData("0", "99", "n1 n2 n3 n4 n5 n6")]
    [InlineData("odd", "odd", "n1 n3 n5 | n2 n4 n6")]
    public void Plan_CanariesAndWaves_PromotesEachNodeOnce(string canary, string waves, string expected)
    {
        var options = new RolloutOptions
        {
            Canary = canary.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            Waves = waves.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        };

        IEnumerable<PlanStep> steps = RolloutPlan
            .Require(Fleets.Of(6).Plan(Fleets.Web, options))
            .Steps.Where(step => step.Kind == StepKind.Promote);

        Assert.Equal(expected, string.Join(" | ", steps.Select(step => string.Join(' ', step.Nodes))));
    }

    [Fact]
    public void Plan_PeersAndPercentages_StartsEverywhereAndPausesBeforePromotion() =>
        Assert.Equal(
            "Upload Start Split Split Approval Promote Promote Complete Retire",
            Kinds(
                Fleets
                    .Of(3)
                    .With("n1", node => node with { Peers = ["192.0.2.2"] })
                    .Plan(
                        Fleets.Web,
                        new()
                        {
                            Percentages = [5, 50],
                            RequireApproval = true,
                            Retire = true,
                        }
                    )
            )
        );

    [Fact]
    public void Plan_ClusteredCutover_SwitchesOnceAfterApproval() =>
        Assert.Equal(
            "Upload Start Approval Switch Observe Complete",
            Kinds(Fleets.Of(3).Plan(Fleets.Store with { Clustered = true }, new() { RequireApproval = true }))
        );

    [Fact]
    public void Plan_AfterRollback_LiftsTheWithdrawal()
    {
        RolloutRecord last = Fleets.Of(2).Plan(Fleets.Web, new()) with { State = RolloutState.RolledBack, Publication = 2 };

        Assert.Equal(4, (Fleets.Of(2) with { Latest = last }).Plan(Fleets.Web, new()).Publication);
    }

    [Fact]
    public void Plan_CompletedWithAFailedNode_HasNothingToDo()
    {
        RolloutRecord last = Fleets.Of(3).Plan(Fleets.Web, new()) with { State = RolloutState.Completed };
        FleetSnapshot fleet = Fleets.Of(3).With("odd", node => node with { Active = Fleets.New }) with { Latest = last };

        Assert.True(fleet.Plan(Fleets.Web, new()).IsFinished());
    }

    [Fact]
    public void Problems_OfOptions_AreAllNamed()
    {
        var options = new RolloutOptions
        {
            FailureBudget = "-1",
            Waves = ["0", "101%"],
            Canary = ["n1", "n9"],
            Percentages = [50, 5],
            Clients = new(Addresses: ["10.1"], HeaderName: "X", HeaderValue: "1"),
        };

        AssertProblems(
            new OptionChecks(Fleets.Store, Fleets.Of(3), options).Problems(),
            "'-1'",
            "'0'",
            "'101%'",
            "'n9'",
            "With cutover",
            "gateway",
            "must increase",
            "'10.1'"
        );
        AssertProblems(
            new OptionChecks(Fleets.Web with { State = ["/data"] }, Fleets.Of(3), new() { Percentages = [5] }).Problems(),
            "divide its data"
        );
    }

    [Fact]
    public void Problems_OfTheFleet_AreAllNamed()
    {
        FleetSnapshot fleet = Fleets
            .Of(6)
            .With("n1", node => node with { Error = "n1 is down" })
            .With("n2", node => node with { Peers = ["192.0.2.99"] })
            .With("n3", node => node with { Versions = [Fleets.Known(Fleets.New, AppVersionState.Obsolete)] })
            .With("n4", node => node with { Active = new Version(3, 0) })
            .With("n5", node =>
                node with
                {
                    HasOtherRelease = true,
                    Versions = [Fleets.Known(Fleets.New, AppVersionState.Available) with { HasServed = true }],
                }
            )
            .With("n6", node => node with { Active = Fleets.New, Versions = [] });
        fleet = fleet with { Latest = Fleets.Of(1).Plan(Fleets.Web with { Version = new(1, 5) }, new()) };

        AssertProblems(
            new FleetChecks(Fleets.Store with { Hooks = new ReleaseHooks() }, fleet, new() { Retire = true }).Problems(),
            "n1 is down",
            "budget is 0",
            "192.0.2.99",
            "1.5",
            "obsolete on n3",
            "runs on n4",
            "has run on n5",
            "only version on n6",
            "migrate hook",
            "reverse hook"
        );
    }

    [Theory]
    [InlineData("\"format\":1", "\"format\":2")]
    [InlineData("Promote", "Unknown")]
    [InlineData("\"steps\":[", "\"steps\":[null,")]
    [InlineData("n2", "n9")]
    [InlineData("\"retired\":[]", "\"retired\":[\"2.0\"]")]
    public void Read_DamagedPlan_IsRejected(string text, string replacement)
    {
        RolloutRecord record = Fleets.Of(2).Plan(Fleets.Web, new());
        string json = record.Plan!.Value.GetRawText().Replace(text, replacement, StringComparison.Ordinal);

        Assert.Null(RolloutPlan.Read(record with { Plan = JsonElement.Parse(json) }));
    }

    private static string Kinds(RolloutRecord record) =>
        string.Join(' ', RolloutPlan.Require(record).Steps.Select(step => step.Kind));

    private static void AssertProblems(IEnumerable<string> problems, params string[] expected) =>
        Assert.Collection(
            problems,
            [.. expected.Select(text => (Action<string>)(problem => Assert.Contains(text, problem, StringComparison.Ordinal)))]
        );
}
