namespace VersionManager.ServerCases.Mysql;

public sealed class MysqlDifferentialTests(MysqlDifferentialStory story) : IClassFixture<MysqlDifferentialStory>
{
    [Theory]
    [InlineData("logical upgrade")]
    [InlineData("rollback by replication")]
    [InlineData("upgrade by replication")]
    [InlineData("logical rollback")]
    public void Switch_Committed_BothServersRespondAlike(string name) => story.Get<ComparedSwitch>(name).AssertSame();

    [Theory]
    [InlineData("logical upgrade", "has no copy")]
    [InlineData("rollback by replication", @"by replication\.")]
    [InlineData("upgrade by replication", @"by replication\.")]
    [InlineData("logical rollback", "has set sql_log_bin.*will be copied")]
    public void Check_BeforeASwitch_NamesTheMethod(string name, string plan) =>
        Assert.Matches(plan, story.Get<ComparedSwitch>(name).Plan);

    [Theory]
    [InlineData("no variable binlog_transaction_dependency_tracking")]
    [InlineData("RESET PERSIST long_query_time")]
    [InlineData("from '33' to '44'")]
    [InlineData("Defaults change.*io_capacity")]
    [InlineData(@"rollback.*missing: app\.v\.")]
    [InlineData(@"rollback.*system schema: mysql\.own\.")]
    [InlineData(@"rollback.*labels.*: app\.t\.mood\.")]
    [InlineData("rollback.*JSON.*app")]
    public void Check_Clone_Warns(string warning) => Assert.Matches(warning, story["warnings"]);

    [Theory]
    [InlineData(@"cannot take.*missing: app\.v\.")]
    [InlineData("cannot take.*labels.*mood")]
    [InlineData("cannot take.*MYSQL_CONVERT_JSON")]
    [InlineData(@"cannot parse.*app\.removed_statement")]
    [InlineData(@"cannot parse.*app\.reserved_word")]
    [InlineData(@"cannot parse.*app\.outdated_event")]
    public void Check_LogicalCopy_Refuses(string refusal) => Assert.Matches(refusal, story["refusals"]);

    [Fact]
    public void Precopy_SessionHasTheLogOff_Fails() => Assert.Matches("has sql_log_bin off", story["unlogged session"]);

    [Fact]
    public void Switch_ReleaseChangesAnOption_ItOverridesSetGlobal() => Assert.Equal("44", story["released option"]);

    [Fact]
    public void Switch_AfterTheRemedyOfAPersistedOption_UsesTheReleasesValue() =>
        Assert.Equal("5", story["formerly persisted option"]);

    [Fact]
    public void Check_AfterTheRemedyOfAnInstantColumn_OmitsItsTable() =>
        Assert.DoesNotMatch(@"app\.widened", story.Get<ComparedSwitch>("logical upgrade").Cutover["check"].Text);

    [Fact]
    public void Start_StaleVersionCrashed_TakesNoWrites() => Assert.Matches("super-read-only", story["write after crash"]);

    [Fact]
    public void Start_StaleVersionCrashed_RunsNoEvents() =>
        Assert.Equal($"{story["GTIDs before crash"]}\nOFF", story["state after crash"]);

    [Fact]
    public void Follow_StaleVersionIsBlocked_NamesTheTable() => Assert.Matches(@"locked app\.audit", story["blocked"]);

    [Fact]
    public void Deactivate_TransactionOnTheSocket_IsClosed() => Assert.Matches("^ERROR 20", story["commit after switch"]);

    [Fact]
    public void Final_RoleChangedInTheCopy_Fails() =>
        Assert.Matches("role has changed.*read_only is now 'ON'", story["changed role"]);

    [Fact]
    public void Abort_RoleChangedInTheCopy_KeepsTheNewRole() => Assert.Equal("1", story["role after abort"]);

    [Fact]
    public void Switch_MyisamWithConsent_ConvertsItWithItsDefault() => Assert.Equal("InnoDB\t1", story["converted"]);

    [Fact]
    public void Switch_TargetStartedEarlier_ShortUuidsDoNotGoBack() => Assert.Equal("1", story["short UUID is higher"]);

    [Fact]
    public void Follow_CompressedAndXaTransactions_RaisesNoAlarm() =>
        Assert.True(Readiness.Of(story.Get<Output>("unusual writes")).Ready, story.Get<Output>("unusual writes").Text);

    [Fact]
    public void Follow_FullTextIndex_SaysThatItIsNotCompared() =>
        Assert.Matches(
            @"app\.orders: full-text",
            string.Join('\n', story.Get<Output>("unusual writes").Verification!.NotCompared)
        );

    [Fact]
    public void Follow_NewEvent_IsEnabledForARollbackWithoutACopy() => Assert.Equal("ENABLED", story["new event"]);

    [Fact]
    public void Follow_IndexEntryHasAWrongValue_FindsIt() =>
        Assert.Matches(@"differ.*: an index of app\.t\.$", story["corrupt index"]);

    [Fact]
    public void Check_UnloggedWrite_IsNoticed() => Assert.Matches("has set sql_log_bin", story["unlogged write"]);

    [Fact]
    public void Rebuild_CorruptIndex_FollowsAgain() =>
        Assert.True(story.Get<Readiness>("rebuilt").Ready, story.Get<Readiness>("rebuilt").Message);
}
