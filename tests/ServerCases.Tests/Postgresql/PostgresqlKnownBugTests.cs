namespace VersionManager.ServerCases.Postgresql;

/// <summary>Bugs of PostgreSQL 14.5, damaged indexes, the counters that clients store, and remedies for 18.</summary>
public sealed class PostgresqlKnownBugTests(KnownBugStory story) : IClassFixture<KnownBugStory>
{
    [Fact]
    public void Check_IdleSlotWithForbiddenPlugin_NamesBothProblems() =>
        story.AssertFailed("first check", "feed has no consumer", "cannot be created", "output_plugin_libraries");

    [Theory]
    [InlineData("TargetLacksSetting")]
    [InlineData("SettingNotCopied")]
    [InlineData("LowerLimit")]
    [InlineData("RefreshWithoutSearchPath")]
    public void Check_AfterThePrintedRemedy_OmitsTheFinding(string id) => Assert.DoesNotContain(id, story["remedied"].Text);

    [Fact]
    public void Switch_AfterTheRemedyForALowerLimit_KeepsTheLimit() => story.AssertLines("limit", "123");

    [Fact]
    public void Refresh_AfterTheRemedyForTheSearchPath_Succeeds() => story.AssertLines("refreshed", "1");

    [Fact]
    public void AlterRole_GrantedWithAdminOptionBeforeTheSwitch_Succeeds() => story.AssertLines("granted role");

    [Fact]
    public void AlterRole_NotGrantedBeforeTheSwitch_Fails() => story.AssertFailed("other role", "permission denied");

    [Fact]
    public void Switch_ReindexLeavesTemporaryIndex_GoesOn() => story.AssertLines("temporary index", "nightly_ccnew");

    [Theory]
    [InlineData("physical upgrade")]
    [InlineData("quick rollback")]
    [InlineData("full rollback")]
    [InlineData("logical upgrade")]
    [InlineData("rollback with lower WAL positions")]
    public void Switch_SourceUsesUpTransactionIdsAndOids_HandsOutHigherOnes(string step) => story.AssertLines(step, "t");

    [Fact]
    public void Switch_PauseComparesUnstreamedTable_ListsNothingAsLeftOut() => story.AssertLines("not compared", "0", "0");

    [Fact]
    public void PhysicalCopy_DamagedIndexes_ReportsTheirRepair() =>
        story.AssertLines(
            "repaired",
            "index public.damaged_expression of database postgres",
            "index public.damaged_partial of database postgres",
            "index public.damaged_pkey of database postgres"
        );

    [Fact]
    public void PhysicalCopy_IndexWithExtraEntry_NoLongerFindsIt() => story.AssertLines("deleted row", "1", "0");

    [Fact]
    public void QuickRollback_KeylessTableWithDroppedColumn_KeepsItsWrites() => story.AssertLines("events", "19990|1");

    [Fact]
    public void Check_AffectedTableTooLargeForThePause_WarnsOfFullRollback() =>
        story.AssertFinding("too large", "ReverseReplicationUnsafe", "14.5", "public.events");

    [Fact]
    public void FullRollback_AffectedTableTooLargeForThePause_KeepsItsWrites() => story.AssertLines("fewer events", "9990");

    [Fact]
    public void Check_ExtensionHasAddedTable_RefusesLogicalCopy() =>
        story.AssertFailed("added table", "extension ltree", "public.audit does not exist");

    [Fact]
    public void Check_StoredWalPositions_WarnsOfTheRollback() =>
        story.AssertFinding(
            "upgrade with positions",
            "RollbackLowersWalPositions",
            "public.positions.\"position\"",
            "wal_positions"
        );

    [Fact]
    public void LogicalCopy_StoredWalPositions_ContinuesHigher() => story.AssertLines("position", "t");

    [Fact]
    public void Check_RollbackLowersStoredWalPositions_Refuses() =>
        story.AssertFailed("rollback with positions", "WAL positions would go backwards", "public.positions.\"position\"");

    [Fact]
    public void Migration_OnlyOlderTableHasDroppedColumn_DoesNotPublishIt() => story.AssertLines("published", "stamps");
}

public sealed class KnownBugStory : PostgresqlStory
{
    // The procedure uses up values in a way that replication does not carry.
    private const string Stamp = "CALL waste(20000); INSERT INTO stamps DEFAULT VALUES;";

    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        await Application.StartWithQuickLoginAsync(
            Psql.Release("1.0", Servers.FromConda("postgresql=14.5")),
            Psql.Release("2.0", Servers.FromConda("postgresql=18"))
                .WithLines("postgresql.conf", "output_plugin_libraries = pgoutput")
        );
        await Active.SqlAsync($"{Psql.Include("faults.sql")}SELECT pg_create_logical_replication_slot('feed', 'test_decoding')");
        await Active.SqlAsync(Psql.Include("needs-remedies.sql"));
        await Application.RestartAsync("1.0");
        Record("first check", await Application.CheckAsync("2.0"));
        await Active.SqlAsync("SELECT pg_drop_replication_slot('feed')");
        await FollowRemediesAsync();

        await UpgradePhysicallyAsync();
        await Active.SqlAsync("UPDATE events SET body = 'updated' WHERE n = 1; DELETE FROM events WHERE n BETWEEN 2 AND 11");
        await Application.FollowUntilAsync();
        await SwitchAsync("1.0", CopyMethod.Followed, Stamp);
        await RecordAscendingAsync("quick rollback");
        await RecordSqlAsync("events", "SELECT count(*), count(*) FILTER (WHERE body = 'updated') FROM events");

        Application.Settings["POSTGRES_PAUSE_COPY_MB"] = "1";
        Record("too large", (await SwitchAsync("2.0", CopyMethod.Physical))["check"]);
        await Active.SqlAsync("DELETE FROM events WHERE n > 10000");
        await SwitchAsync("1.0", CopyMethod.Logical, Stamp);
        await RecordAscendingAsync("full rollback");
        await RecordSqlAsync("fewer events", "SELECT count(*) FROM events");

        await CopyLogicallyAsync();
    }

    private async Task FollowRemediesAsync()
    {
        foreach (string id in (string[])["TargetLacksSetting", "SettingNotCopied", "RefreshWithoutSearchPath"])
            await Active.SqlAsync(PrintedCommand("first check", id));
        string option = PrintedCommand("first check", "CreateRoleNarrows", "Grant those ", " before");
        await Active.SqlAsync($"GRANT tenant TO provisioner {option}");
        await Newer.SqlAsync(PrintedCommand("first check", "LowerLimit", after: " there"));
        await Application.RestartAsync("2.0");
    }

    // The transactions are rolled back, so that they do not affect reverse replication.
    private async Task RecordEffectsOfRemediesAsync()
    {
        await RecordSqlAsync("limit", "SHOW max_connections");
        await RecordSqlAsync("refreshed", "BEGIN; REFRESH MATERIALIZED VIEW counted; TABLE counted; ROLLBACK");
        await RecordSqlAsync("granted role", "BEGIN; SET ROLE provisioner; ALTER ROLE tenant LOGIN; ROLLBACK");
        await RecordSqlAsync("other role", "BEGIN; SET ROLE provisioner; ALTER ROLE other_tenant LOGIN; ROLLBACK");
    }

    private async Task UpgradePhysicallyAsync()
    {
        const string FailedReindex = "SET test.fails = on;\n\\set ON_ERROR_STOP off\nREINDEX INDEX CONCURRENTLY nightly;";
        const string Search = "SET enable_seqscan = off; SELECT count(*) FROM damaged WHERE id = 5";
        Cutover cutover = await SwitchAsync("2.0", CopyMethod.Physical, Stamp + FailedReindex);
        Record("remedied", cutover["check"]);
        await RecordEffectsOfRemediesAsync();
        Record("temporary index", await Older.SqlAsync("SELECT to_regclass('nightly_ccnew')"));
        await RecordAscendingAsync("physical upgrade");
        Record(
            "not compared",
            cutover.Verifications.Select(each => $"{each.NotCompared.Length}{string.Concat(each.NotCompared)}")
        );
        Record("repaired", cutover.Verifications.SelectMany(each => each.Repaired).Order(StringComparer.Ordinal));
        Record("deleted row", [.. await Older.SqlAsync(Search), .. await Newer.SqlAsync(Search)]);
    }

    private async Task CopyLogicallyAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "logical";
        await Active.SqlAsync("CREATE EXTENSION ltree; CREATE TABLE audit (n int); ALTER EXTENSION ltree ADD TABLE audit");
        Record("added table", await Application.CheckAsync("2.0"));
        await Active.SqlAsync(
            """
            DROP EXTENSION ltree;
            CREATE TABLE history (n int, obsolete int); ALTER TABLE history DROP obsolete;
            CREATE TABLE positions (position pg_lsn DEFAULT pg_current_wal_lsn()); INSERT INTO positions DEFAULT VALUES;
            CALL waste(100000); INSERT INTO stamps DEFAULT VALUES;
            """
        );
        Record("upgrade with positions", (await SwitchAsync("2.0", CopyMethod.Logical, Stamp))["check"]);
        await RecordAscendingAsync("logical upgrade");
        await RecordSqlAsync("position", "SELECT pg_current_wal_lsn() > position FROM positions");
        await RecordSqlAsync(
            "published",
            "ALTER TABLE history ADD m int; SELECT tablename FROM pg_publication_tables WHERE tablename IN ('history', 'stamps')"
        );

        Record("rollback with positions", await Application.CheckAsync("1.0"));
        Application.Settings["POSTGRES_ACCEPT_CHANGES"] = "wal_positions";
        await Application.SwitchAsync("1.0");
        await RecordAscendingAsync("rollback with lower WAL positions");
    }

    private Task RecordAscendingAsync(string name) =>
        RecordSqlAsync(
            name,
            """
            INSERT INTO stamps DEFAULT VALUES;
            SELECT bool_and(is_ascending) FROM (
                SELECT transaction > lag(transaction) OVER w AND object > lag(object) OVER w FROM stamps WINDOW w AS (ORDER BY id)
            ) pairs (is_ascending)
            """
        );
}
