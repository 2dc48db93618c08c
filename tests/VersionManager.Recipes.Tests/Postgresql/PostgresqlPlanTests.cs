using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Checking;
using static VersionManager.Recipes.Tests.CheckCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlPlanTests
{
    [Theory]
    [InlineData(true, "Physical", false, "Pause Clients")]
    [InlineData(true, "Standby", false, "Pause Clients Rollback")]
    [InlineData(false, "Followed", true, "Pause Clients Clients Rollback")]
    public void Outline_Switch_HasItsTopics(bool isForward, string method, bool hasPooler, string topics)
    {
        var facts = PlanOutline.OfSwitch(isForward ? Up() : Back(), Enum.Parse<CopyMethod>(method), hasPooler);
        Assert.Equal(topics, string.Join(' ', facts.Select(fact => fact.Topic)));
    }

    [Theory]
    [InlineData(null, false, "")]
    [InlineData("it is off", false, "CannotFollow")]
    [InlineData(null, true, "RebuildDuringCopy")]
    public void Rebuild_Obstacle_IsRefused(string? obstacle, bool hasOtherCopy, string id) =>
        Expect(id, RebuildDecision.Obstacles("1.0", obstacle, hasOtherCopy));

    [Fact]
    public void Rebuild_RefusalOfTheSwitchOnly_BecomesAWarning() =>
        Expect("RollbackWillBeRefused", RebuildDecision.Relax(StandbyDecision.PhysicalSlotLost.Of("backup")));

    [Fact]
    public void Rebuild_RefusalOfTheCopy_Stays() =>
        Expect("MissingExtension", RebuildDecision.Relax(DatabaseDecision.MissingExtension.Of("vector")));

    [Fact]
    public void Rebuild_Failure_NamesItsOwnCommand() =>
        Says(
            "role app. Sync-AppVersion -Data starts another. [RebuildFailed]",
            RebuildDecision.RebuildFailed.Of("1.0", "role app")
        );
}
