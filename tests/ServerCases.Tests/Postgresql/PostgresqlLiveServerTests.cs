namespace VersionManager.ServerCases.Postgresql;

/// <summary>The older version gives way to the active one, and the follow hook's report agrees with a rollback's check.</summary>
public sealed class PostgresqlLiveServerTests(LiveServerStory story) : IClassFixture<LiveServerStory>
{
    [Theory]
    [InlineData("dump during the upgrade")]
    [InlineData("dump during a rebuild")]
    public void Dump_DuringACopy_NamesNoObjectOfTheRecipe(string name) => story.AssertLines(name);

    [Fact]
    public void Migrations_RenamesAndLateKeys_AreCarried() => story.AssertLines("older's site", story["newer's site"].Lines);

    [Fact]
    public void Sender_DatabaseHasNoTables_HasALowerPriority() =>
        story.AssertLines("niceness", "first 5", "postgres 0", "second 5");

    [Fact]
    public void LateKey_SentRows_AreHiddenFromOtherRoles() => story.AssertFailed("sent rows", "permission denied");

    [Theory]
    [InlineData("rule", "a rule that is enabled on replicas")]
    [InlineData("partition key", "a superuser would run a role's function")]
    [InlineData("compressed rows", "too many to send")]
    public void LateKey_SendingWouldBeUnsafe_SucceedsAndWouldEndReplication(string name, string reason) =>
        story.AssertContains(name, reason);

    [Fact]
    public void Index_InvalidWhileAnotherIsAdded_IsNotTakenForRenamed() => story.AssertContains("invalid index", "was changed");

    [Fact]
    public void DropTable_InASnapshotFromBeforeAnAlter_Succeeds() => story.AssertLines("old snapshot", "dropped");

    [Fact]
    public void Follow_LargeObjectAndRefreshedView_NamesThemAndClaimsNoLag() =>
        story.AssertContains(
            "small writes",
            "Ready = True",
            "the large objects of database postgres",
            "materialized view public.totals",
            "LagBytes = ,"
        );

    [Theory]
    [InlineData("large objects", "[ManyLargeObjects]")]
    [InlineData("large view", "[LargeRefreshedViews]")]
    [InlineData("prepared transaction", "[PreparedTransaction]")]
    public void Follow_CheckWouldRefuseOrCopyEverything_IsNotReady(string name, string finding)
    {
        story.AssertContains(name, "Ready = False", finding);
        story.AssertContains($"check with {name}", finding);
    }

    [Fact]
    public void Follow_AfterABackendCrashed_IsReadyAgain() => story.AssertContains("crash", "Ready = True");

    [Theory]
    [InlineData("busy")]
    [InlineData("frozen")]
    public void Stop_FollowerDoesNotConfirm_IsClean(string follower) => story.AssertLines($"unlogged after {follower}", "kept");

    [Fact]
    public void Follow_FollowerIsFrozen_IsNotReady() =>
        story.AssertContains("frozen", "Ready = False", "does not respond. [LoginFails]");

    [Fact]
    public void Follow_FollowerFreezesDuringTheHook_IsNotReady() =>
        story.AssertContains("frozen during hook", "Ready = False", "does not respond");

    [Fact]
    public void Wal_FollowerIsFrozen_IsLimitedWithoutAHook() => story.AssertContains("WAL", "more than POSTGRES_ROLLBACK_WAL_MB");

    [Fact]
    public void Follow_DiskIsLow_WarnsWhileItStillFollows() => story.AssertContains("low disk", "Ready = True", "-RemoveState");

    [Fact]
    public void Replication_DiskIsNearlyFull_EndsWithoutAHook() =>
        story.AssertContains("full disk", "has ended", "disk had only");

    [Fact]
    public void Rebuild_DiskIsNearlyFull_IsRefused() => story.AssertFailed("rebuild without space", "[NoSpaceForCopy]");

    [Theory]
    [InlineData("drop while following")]
    [InlineData("drop while frozen")]
    public void DropDatabase_WithoutForce_Succeeds(string name) => story.AssertLines(name);
}

public sealed class LiveServerStory : PostgresqlStory
{
    private const string NoSlots = "SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_replication_slots)";

    protected override async Task PlayAsync()
    {
        await StartAsync(release => release.WithLines("postgresql.conf", "max_prepared_transactions = 2"));
        await Active.SqlAsync(
            """
            CREATE DATABASE first; CREATE DATABASE second;
            CREATE TABLE orders (id serial PRIMARY KEY, body text); CREATE TABLE keyless AS SELECT 1 AS n;
            CREATE MATERIALIZED VIEW totals AS TABLE orders;
            CREATE UNLOGGED TABLE cache (entry text);
            CREATE TABLE padding (id int PRIMARY KEY, body text);
            CREATE ROLE app; CREATE SCHEMA own AUTHORIZATION app; SET ROLE app; SET search_path = own;
            CREATE TABLE ruled (id int PRIMARY KEY, x float8); INSERT INTO ruled VALUES (1);
            CREATE RULE always AS ON INSERT TO ruled DO ALSO NOTIFY inserted; ALTER TABLE ruled ENABLE ALWAYS RULE always;
            CREATE FUNCTION half(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 / 2; END';
            CREATE TABLE parted (id int, x float8) PARTITION BY LIST (half(id));
            CREATE TABLE part PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1);
            """
        );
        Application.Settings["ACCEPT_FINDINGS"] = "CodeRunsAsSuperuser:app";
        await Application.SwitchAsync("2.0", () => RecordDumpAsync("dump during the upgrade"));
        await Application.FollowUntilAsync();
        await RecordSqlAsync(
            "niceness",
            """
            SELECT database || ' ' || split_part(split_part(status, ') ', 2), ' ', 17)
            FROM pg_replication_slots, pg_read_file('/proc/' || active_pid || '/stat', 0, 999) status WHERE active ORDER BY 1
            """
        );
        await MigrateAsync();
        await TryMigrationsAsync();
        await PlanRollbacksAsync();
        await CrashAsync();
        await RestartAsync();
        await RecordSqlAsync("drop while following", "DROP DATABASE first");
        await RebuildAsync();
        await FillDiskAsync();
        await FreezeAsync();
    }

    private async Task RecordDumpAsync(string name) =>
        Record(name, (await Active.DumpAsync("pg_dumpall")).Where(line => line.Contains("vmproxy", StringComparison.Ordinal)));

    private async Task RecordFollowAsync(string name) => Record(name, $"{Readiness.Of(await Application.FollowAsync())}");

    private async Task MigrateAsync()
    {
        await Active.SqlAsync(Psql.Include("restore.sql"));
        Readiness report = await Application.FollowUntilAsync(each => each.Ready || each.NeedsRebuild);
        Assert.True(report.Ready, report.Message);
        await Older.WaitForRowAsync("SELECT 1 FROM site.readings WHERE id = 0");
        const string Rows = "SELECT count(*), md5(string_agg(r::text, '' ORDER BY id)) FROM site.readings r";
        const string Names = """
            SELECT indexdef FROM pg_indexes WHERE schemaname = 'site' UNION ALL
            SELECT conname FROM pg_constraint WHERE connamespace = 'site'::regnamespace AND contype <> 'n' ORDER BY 1
            """;
        Record("newer's site", await Newer.SqlAsync($"{Rows}; {Names}"));
        Record("older's site", await Older.SqlAsync($"{Rows}; {Names}"));
    }

    // Each change is rolled back, so that replication goes on.
    private async Task TryMigrationsAsync()
    {
        await RecordSqlAsync("sent rows", "SET ROLE app; TABLE vmproxy_cutover.migrations");
        await TryAsync("rule", "ALTER TABLE own.ruled DROP CONSTRAINT ruled_pkey; ALTER TABLE own.ruled ADD PRIMARY KEY (id)");
        await TryAsync("partition key", "ALTER TABLE own.part ADD PRIMARY KEY (id)");
        await TryAsync(
            "compressed rows",
            """
            CREATE TABLE wide (id int, x float8, body text);
            INSERT INTO wide SELECT n, n, repeat('x', 10 << 20) FROM generate_series(1, 14) n;
            SET LOCAL statement_timeout = '60s'; ALTER TABLE wide ADD PRIMARY KEY (id)
            """
        );
        await TryAsync(
            "invalid index",
            """
            CREATE UNIQUE INDEX first ON padding (body);
            UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'first'::regclass;
            ALTER TABLE padding ADD CONSTRAINT second UNIQUE (id, body)
            """
        );
        await RecordSqlAsync(
            "old snapshot",
            """
            BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT WHERE false;
            \! "$POSTGRES_BIN/psql" -Xq -h /tmp/postgresql -c 'ALTER TABLE keyless SET (fillfactor = 90)' postgres
            DROP TABLE keyless; SELECT 'dropped'; ROLLBACK;
            """
        );

        Task TryAsync(string name, string script) =>
            RecordSqlAsync(name, $"BEGIN; {script}; SELECT vmproxy_cutover.find_change(); ROLLBACK;");
    }

    private async Task PlanRollbacksAsync()
    {
        await Active.SqlAsync(
            "SELECT lo_from_bytea(7, 'x'); INSERT INTO orders DEFAULT VALUES; REFRESH MATERIALIZED VIEW totals"
        );
        Record("small writes", $"{await Application.FollowUntilAsync()}");
        Application.Settings["POSTGRES_PAUSE_COPY_MB"] = "1";
        await Application.FollowUntilAsync();
        await CompareAsync("large objects", "SELECT lo_from_bytea(8, repeat('x', 3 << 20)::bytea)", "SELECT lo_unlink(8)");
        await CompareAsync(
            "large view",
            "INSERT INTO orders (body) SELECT repeat('x', 1000) FROM generate_series(1, 3000); REFRESH MATERIALIZED VIEW totals",
            "TRUNCATE orders; REFRESH MATERIALIZED VIEW totals"
        );
        await CompareAsync("prepared transaction", "BEGIN; PREPARE TRANSACTION 'open'", "ROLLBACK PREPARED 'open'");
        Application.Settings.Remove("POSTGRES_PAUSE_COPY_MB", out _);

        async Task CompareAsync(string name, string change, string undo)
        {
            await Active.SqlAsync(change);
            Record(name, $"{await Application.FollowUntilAsync(report => report.Ready || report.Warning is not null)}");
            Record($"check with {name}", await Application.CheckAsync("1.0"));
            await Active.SqlAsync(undo);
            await Application.FollowUntilAsync();
        }
    }

    private async Task CrashAsync()
    {
        await Active.CrashBackendAsync(() => Application.FollowAsync());
        await Active.SqlAsync("INSERT INTO orders DEFAULT VALUES");
        Record("crash", $"{await Application.FollowUntilAsync()}");
    }

    private async Task RestartAsync()
    {
        await Active.SqlAsync("INSERT INTO cache VALUES ('kept')");
        await using (RunningCommand holder = await Older.BlockReplicationAsync("orders"))
        {
            await Active.SqlAsync("INSERT INTO orders (body) SELECT repeat('x', 1000) FROM generate_series(1, 20000)");
            await RestartActiveAsync("busy");
            await holder.FinishAsync("ROLLBACK;");
        }
        await Application.FollowUntilAsync();
        using (Older.Freeze())
        {
            await Active.SqlAsync("TRUNCATE orders");
            await RestartActiveAsync("frozen");
            await RecordFollowAsync("frozen");
        }
        await Application.FollowUntilAsync();
    }

    // After a kill, recovery would empty the unlogged table.
    private async Task RestartActiveAsync(string follower)
    {
        await Application.RestartWithinStopTimeoutAsync();
        await RecordSqlAsync($"unlogged after {follower}", "TABLE cache");
    }

    private async Task RebuildAsync()
    {
        await Active.SqlAsync("INSERT INTO padding SELECT n, repeat('x', 100000) FROM generate_series(1, 300) n");
        await using (await Active.StartSlowRebuildAsync())
            await RecordDumpAsync("dump during a rebuild");
        await Active.SqlAsync("DELETE FROM padding");
        await Application.FollowAsync();
        (await Application.FollowAsync(rebuilds: true)).Require("rebuild");
        await Application.FollowUntilAsync();
    }

    private async Task FillDiskAsync()
    {
        Active.Node.LeaveFreeShare(0.28);
        await RecordFollowAsync("low disk");
        Active.Node.LeaveFreeShare(0.15);
        await Active.WaitForRowAsync(NoSlots);
        await RecordFollowAsync("full disk");
        Active.Node.LeaveFreeShare(0.15);
        Record("rebuild without space", await Application.FollowAsync(rebuilds: true));
        Active.Node.LeaveFree(2000);
        (await Application.FollowAsync(rebuilds: true)).Require("rebuild");
    }

    private async Task FreezeAsync()
    {
        Application.Settings["POSTGRES_ROLLBACK_WAL_MB"] = "30";
        await Application.FollowUntilAsync();
        await using RunningCommand holder = await Older.BlockReplicationAsync("pg_subscription", "ACCESS EXCLUSIVE");
        Task hook = RecordFollowAsync("frozen during hook");
        await Older.WaitForRowAsync(
            "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND application_name = 'vmproxy_cutover follow'"
        );
        using (Older.Freeze())
        {
            await hook;
            await Active.SqlAsync("INSERT INTO orders (body) SELECT repeat('x', 1000) FROM generate_series(1, 20000)");
            await RecordSqlAsync("drop while frozen", "DROP DATABASE second");
            await Active.SqlAsync("INSERT INTO orders (body) SELECT repeat('x', 1000) FROM generate_series(1, 20000)");
            await Active.WaitForRowAsync(NoSlots);
        }
        await holder.FinishAsync("ROLLBACK;");
        await RecordFollowAsync("WAL");
    }
}
