namespace VersionManager.ServerCases.Mysql;

public sealed class MariadbWayBackTests(MariadbWayBackStory story) : IClassFixture<MariadbWayBackStory>
{
    [Fact]
    public void Check_Upgrade_HasEachTopic() =>
        Assert.Matches("(?s)plan: copy .*plan: pause .*plan: clients Defaults change.*plan: rollback ", story["upgrade"]);

    [Fact]
    public void Check_ViewsThatARollbackCannotCopy_Warns() =>
        Assert.Matches(@"definers are missing: app\.orphan\. .*RollbackCannotCopy", story["warnings"]);

    [Fact]
    public void PhysicalCopy_InvokerFunctionInAView_OnlyWarnsOfTheRollback() =>
        Assert.Matches(@": app\.g\. .*RollbackRunsCode", story["warnings"]);

    [Fact]
    public void LogicalCopy_InvokerFunctionInAView_NeedsConsentForItsAuthor() =>
        Assert.Matches(@": app\.g\. .*-Accept CodeRunsAsSuperuser:app\.", story["rebuild without consent"]);

    [Theory]
    [InlineData("ran on the source")]
    [InlineData("ran on the target")]
    [InlineData("ran in the rebuild")]
    public void Upgrade_InvokerFunctionInAView_DoesNotRunInALiveServer(string server) => Assert.Equal("0", story[server]);

    [Fact]
    public void Follow_BeforeMemoryTablesAreFilled_ReportsEvidence() =>
        Assert.Matches("(?s)\"coverage\":0.*before the MEMORY tables", story["behind"]);

    [Fact]
    public void Follow_StatementOfTheNewerSeries_NeedsARebuild() => Assert.True(story.Get<Readiness>("ended").NeedsRebuild);

    [Theory]
    [InlineData("refused rollback")]
    [InlineData("refused rebuild")]
    public void WayBack_ProgramOfTheNewerSeries_IsRefused(string path) =>
        Assert.Matches(@"programs: app\.newer\. .*UnparsableProgram", story[path]);

    [Fact]
    public void Check_DuringARebuild_PlansAFullCopy() => Assert.Matches("will be copied", story["check in rebuild"]);

    [Fact]
    public void Rebuild_Killed_ReleasesTheSource() => Assert.Empty(story["DDL after kill"]);

    [Fact]
    public void Rebuild_Killed_KeepsTheOldData() => Assert.Equal("1\t7\t1\t5\n0", story["rows after kill"]);

    [Fact]
    public void Rebuild_Complete_IsReady() =>
        Assert.True(story.Get<Readiness>("rebuilt").Ready, story.Get<Readiness>("rebuilt").Message);

    [Fact]
    public void Rollback_AfterARebuild_OnlyCatchesUp() => Assert.Matches("catches up by replication", story["rollback"]);

    [Fact]
    public void Rollback_AfterARebuild_ServesTheSourcesData() => Assert.Equal("1\t7\t1\t5\n1", story["rows"]);

    [Theory]
    [InlineData("before the check")]
    [InlineData("after the check")]
    [InlineData("after the copy")]
    public void SecondUpgrade_ProgramsWithAReservedWord_IsRefused(string created) =>
        Assert.Matches(@"programs: app\.p, app\.tr, app\.e\. .*UnparsableProgram", story[created]);
}
