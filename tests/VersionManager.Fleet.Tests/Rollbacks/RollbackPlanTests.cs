using VersionManager.Contracts.Control;
using VersionManager.Fleet.Rollbacks;

namespace VersionManager.Fleet.Tests.Rollbacks;

/// <summary>A fleet is written as "1.0 2.0:Failed | 1.0": each node's versions, which run unless a state is given.</summary>
public sealed class RollbackPlanTests
{
    [Theory]
    [InlineData("1.0 1.1 2.0 | 1.0 1.1 2.0:Failed", null, "2.0", "1.1 1.1")]
    [InlineData("1.1 2.0:Upgrading | 1.1", null, "2.0", "1.1 1.1")]
    [InlineData("1.0 1.1 2.0:Withdrawn", "1.1", "1.1", "1.0")]
    public void Make_Fleet_LeavesOneVersionEverywhere(string fleet, string? named, string from, string targets)
    {
        RollbackPlan plan = Make(fleet, named);

        Assert.Equal((from, targets), ($"{plan.From}", string.Join(' ', plan.Nodes.Select(step => step.To))));
    }

    [Theory]
    [InlineData("1.1 2.0 | 2.0", null, NodeErrorKind.NoOlderVersion, "Sync-AppVersion web 1.1 -Node n2 -Source n1")]
    [InlineData("1.1 2.0 | 1.0 2.0", null, NodeErrorKind.AmbiguousRollback, "1.1 on n1, 1.0 on n2")]
    [InlineData("1.0 1.1 2.0:Withdrawn", null, NodeErrorKind.AmbiguousRollback, "Undo-AppUpgrade web 1.1")]
    [InlineData("1.0 1.1 2.0", "1.1", NodeErrorKind.AmbiguousRollback, "newer than 1.1")]
    [InlineData("1.0", "9.9", NodeErrorKind.NothingToUndo, "has web 9.9. They have 1.0:")]
    public void Make_UnsafeOrAmbiguous_SaysWhatToDo(string fleet, string? named, NodeErrorKind kind, string advice)
    {
        var error = Assert.Throws<NodeException>(() => Make(fleet, named));

        Assert.Equal(kind, error.Kind);
        Assert.Contains(advice, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Make_OlderVersionIsInItsFinalMigration_GoesBackToIt()
    {
        AppVersionInfo[] versions = [Parse("1.0:Stopping") with { MigratingTo = new(2, 0) }, Parse("2.0")];

        Assert.Equal(new Version(1, 0), Assert.Single(Make([versions]).Nodes).To);
    }

    [Fact]
    public void Make_Cutover_GoesToTheLastActiveVersion()
    {
        AppVersionInfo previous = Parse("1.0") with { IsRollbackTarget = true };
        AppVersionInfo[] later =
        [
            Parse("1.1") with
            {
                IsRollbackTarget = false,
            },
            Parse("2.0") with
            {
                IsDefault = true,
                IsRollbackTarget = false,
            },
        ];

        Assert.Equal(
            previous.Version,
            Assert
                .Single(
                    Make([
                        [previous, .. later],
                    ]).Nodes
                )
                .To
        );
        Assert.Equal(previous.Version, RollbackTargets.Baseline([previous, .. later], later[^1].Version, later[^1].Version));
        Assert.Contains(
            "1.1 never had clients",
            Assert.Throws<NodeException>(() => Make([later])).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("1.0 1.1", "1.0", "1.0")]
    [InlineData("1.0 1.1:Failed 2.0", "2.0", "1.0")]
    [InlineData("2.0", "2.0", null)]
    public void Baseline_OfARollout_IsActiveOrElseOlder(string versions, string active, string? expected) =>
        Assert.Equal(expected, RollbackTargets.Baseline(ParseAll(versions), Version.Parse(active), new(2, 0))?.ToString());

    [Theory]
    [InlineData("1.1", true, false, "Restart")]
    [InlineData("1.1", false, false, "Handover")]
    [InlineData("1.1", true, true, "None")]
    [InlineData("1.1:Upgrading", true, false, "Restart")]
    public void Make_StandbyWithPendingSettings_RestartsUnlessItServes(
        string standby,
        bool isRestartable,
        bool serves,
        string start
    )
    {
        AppVersionInfo stale = Parse(standby) with
        {
            PendingSettings = ["PASSWORD"],
            IsRestartable = isRestartable,
            IsDefault = serves,
        };
        AppVersionInfo[] versions = [Parse("1.0"), stale, Parse("2.0") with { IsDefault = !serves }];

        RollbackPlan.Step step = Assert.Single(Make([versions]).Nodes);

        Assert.Equal($"1.1 {start}", $"{step.To} {step.Start}");
    }

    [Fact]
    public void Make_UnhealthyStandbyAndANodeThatMissedIt_RestartsAndFetches()
    {
        AppVersionInfo active = Parse("2.0") with { IsDefault = true };
        AppVersionInfo standby = Parse("1.1") with { IsRestartable = true, Health = Contracts.Health.HealthState.Unhealthy };

        RollbackPlan plan = Make([
            [standby, active],
            [Parse("1.0"), active],
        ]);

        Assert.Equal(["1.1 Restart", "1.1 Fetch"], plan.Nodes.Select(step => $"{step.To} {step.Start}"));
    }

    private static RollbackPlan Make(string fleet, string? named) =>
        Make([.. fleet.Split(" | ").Select(ParseAll)], named is null ? null : Version.Parse(named));

    private static RollbackPlan Make(AppVersionInfo[][] fleet, Version? named = null)
    {
        NodeTraffic[] nodes =
        [
            .. fleet.Select((versions, index) => new NodeTraffic(new($"n{index + 1}"), "", null!, versions, null)),
        ];
        return RollbackPlan.Make(new TrafficSurvey("web", nodes, []), named, allowMixed: false);
    }

    private static AppVersionInfo[] ParseAll(string versions) => [.. versions.Split(' ').Select(Parse)];

    private static AppVersionInfo Parse(string version) =>
        version.Split(':') is [var number, var state]
            ? CannedFleet.Known(number, Enum.Parse<AppVersionState>(state))
            : CannedFleet.Known(version);
}
