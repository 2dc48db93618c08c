using System.Globalization;

namespace VersionManager.ServerCases.Mysql;

public sealed class MariadbDifferentialTests(MariadbDifferentialStory story) : IClassFixture<MariadbDifferentialStory>
{
    public static TheoryData<string> Switches => ["backup", "replication", "lost write", "logical"];

    [Theory]
    [MemberData(nameof(Switches))]
    public void Switch_UnderLoad_BothServersRespondAlike(string name) => story.Get<ComparedSwitch>(name).AssertSame();

    [Theory]
    [MemberData(nameof(Switches))]
    public void Deactivate_WriterOnTheSocket_IsStopped(string name) => Assert.Matches("^ERROR", story[$"writer in {name}"]);

    [Fact]
    public void Check_Backup_NamesItsLocks() =>
        Assert.Matches(@"(?s)blocks writes.*app\.search.*commits wait briefly", OutputOf("backup", "check"));

    [Fact]
    public void Follow_StaleVersionCrashed_IsReady() => AssertReady("readiness after crash");

    [Fact]
    public void Start_StaleVersionCrashed_StopsRoot() => Assert.Matches("READ ONLY", story["write after crash"]);

    [Fact]
    public void Follow_StaleVersionCrashed_FillsItsMemoryTable() => Assert.Equal("50", story["memory rows"]);

    [Fact]
    public void Follow_ManyTransactions_PrunesTheirPositions() =>
        Assert.InRange(int.Parse(story["positions"], CultureInfo.InvariantCulture), 1, 1000);

    [Fact]
    public void Follow_AfterPruning_KeepsTheFenceAndPasswordValidation() => Assert.Equal("1\t1", story["guards"]);

    [Fact]
    public void Activate_PruningInterrupted_AppliesWhatWasReceived() => Assert.Equal("1", story["received row"]);

    [Fact]
    public void Rollback_StaleVersionFollows_UsesReplication() =>
        Assert.Matches("catches up by replication", story.Get<ComparedSwitch>("replication").Plan);

    [Fact]
    public void Check_GtidOfALostWriteRecurs_DoesNotFollow() =>
        Assert.Matches(@"has transactions that 1\.0 lacks", story.Get<ComparedSwitch>("lost write").Plan);

    [Fact]
    public void Follow_AfterASecondBackup_IsReady() => AssertReady("readiness before planting");

    [Theory]
    [InlineData("search")]
    [InlineData("notes")]
    [InlineData("sessions")]
    [InlineData("prices")]
    [InlineData("orders")]
    [InlineData("tokens")]
    public void Follow_PlantedDifference_NamesTheTable(string table) =>
        Assert.Matches($@"differ.*app\.{table}", story.Get<Readiness>("planted").Message);

    [Fact]
    public void Rollback_AfterDifferences_CopiesLogically() => Assert.Matches("row by row", OutputOf("logical", "check"));

    [Fact]
    public void Activate_EventFellDueInThePause_CompletesIt() => Assert.Equal("1", story["event rows"]);

    private string OutputOf(string name, string phase) => story.Get<ComparedSwitch>(name).Cutover[phase].Text;

    private void AssertReady(string name) => Assert.True(story.Get<Readiness>(name).Ready, story.Get<Readiness>(name).Message);
}
