namespace VersionManager.ServerCases.Postgresql;

/// <summary>Sync-AppVersion -Data gives the older version a new copy, and keeps the old one until then.</summary>
public sealed class PostgresqlRebuildTests(RebuildStory story) : IClassFixture<RebuildStory>
{
    [Theory]
    [InlineData("upgrade")]
    [InlineData("rollback")]
    public void Plan_OrdinarySwitch_HasAllTopics(string name) =>
        story.AssertContains(name, "plan: copy ", "plan: pause ", "plan: clients ", "plan: rollback ");

    [Fact]
    public void Plan_OrdinaryUpgrade_HasNoWarning() => Assert.DoesNotContain("warning: ", story["upgrade"].Text);

    [Fact]
    public void Rebuild_ReverseReplicationIsOff_IsRefused() => story.AssertFailed("off", "[CannotFollow]");

    [Fact]
    public void Rebuild_DdlWaitsForItsDump_GivesWay() => story.AssertFailed("DDL", "gave way to DDL", "[RebuildFailed]");

    [Fact]
    public void Rebuild_DdlAfterItsDump_NamesIt() => story.AssertFailed("view", "CREATE VIEW public.recent", "[RebuildFailed]");

    [Fact]
    public void Rebuild_CopyDiffers_Fails() => story.AssertFailed("planted", "differs: database postgres", "[RebuildFailed]");

    [Fact]
    public void Rebuild_KilledOrFailed_KeepsTheOldCopy() => story.AssertLines("kept", story["old copy"].Lines);

    [Theory]
    [InlineData("never started")]
    [InlineData("killed")]
    public void Follow_WithoutReplication_OffersARebuild(string name) => Assert.True(Readiness.Of(story[name]).NeedsRebuild);

    [Theory]
    [InlineData("leftovers of kill")]
    [InlineData("leftovers of failure")]
    [InlineData("leftovers of rollback")]
    public void Rebuild_OnceItIsOver_LeavesNothing(string name) => story.AssertLines(name);

    [Fact]
    public void Check_DuringRebuild_PlansFullCopy() => story.AssertContains("check", "a dump and restore", "[TrialSkipped]");

    [Fact]
    public void Rebuild_UnderWrites_KeepsItsClients() => story.AssertLines("connected", "True");

    [Fact]
    public void QuickRollback_AfterRebuildAndMigration_HasEverything() => story.AssertLines("older", story["newer"].Lines);
}

public sealed class RebuildStory : PostgresqlStory
{
    public static readonly string Contents = $"""
        SELECT rolname, rolsuper, rolpassword, pg_has_role(oid, 'pg_monitor', 'member') FROM pg_authid
        WHERE rolname !~ '^(pg_|vmproxy_cutover_apply)' ORDER BY 1;
        SHOW work_mem;
        SELECT spcname, shobj_description(oid, 'pg_tablespace') FROM pg_tablespace ORDER BY 1;
        SELECT oid, lo_get(oid) FROM pg_largeobject_metadata;
        {Psql.Include("contents.sql")}
        """;

    private const string Schema = """
        CREATE ROLE app; CREATE ROLE retired;
        CREATE TABLE orders (id serial PRIMARY KEY);
        CREATE TABLE keyless AS SELECT 1 AS n; ALTER TABLE keyless OWNER TO retired;
        CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM orders;
        """;

    // At the rate of StartSlowRebuildAsync, the padding takes far longer than a test needs.
    private const string Changes = """
        CREATE ROLE added; ALTER TABLE keyless OWNER TO added; DROP ROLE retired;
        ALTER ROLE app SUPERUSER PASSWORD 'rotated'; GRANT pg_monitor TO app;
        ALTER SYSTEM SET work_mem = '7MB'; SELECT pg_reload_conf();
        COPY (SELECT WHERE false) TO PROGRAM 'mkdir /var/lib/postgresql/fast';
        CREATE TABLESPACE fast LOCATION '/var/lib/postgresql/fast';
        CREATE TABLE padding (id int PRIMARY KEY, body text) TABLESPACE fast;
        INSERT INTO padding SELECT n, repeat('x', 100000) FROM generate_series(1, 300) n;
        """;

    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_REVERSE_REPLICATION"] = "no";
        await StartAsync();
        await Active.SqlAsync(Schema);
        Record("upgrade", (await SwitchAsync("2.0", CopyMethod.Logical))["check"]);
        Record("off", await Application.FollowAsync(rebuilds: true));
        Application.Settings["POSTGRES_REVERSE_REPLICATION"] = "yes";
        Record("never started", await Application.FollowAsync());
        Record("old copy", await Older.SqlAsync(Contents));
        await Active.SqlAsync(Changes);

        await InterruptAsync();
        await RebuildUnderWritesAsync();
        await RecordSqlAsync("newer", Contents);
        Record("rollback", (await SwitchAsync("1.0", CopyMethod.Followed))["check"]);
        await RecordSqlAsync("older", Contents);
        await RecordLeftoversAsync("leftovers of rollback");
    }

    private async Task InterruptAsync()
    {
        await (await Active.StartSlowRebuildAsync()).DisposeAsync();
        Record("killed", await Application.FollowAsync());
        await RecordLeftoversAsync("leftovers of kill");

        await using RunningCommand rebuild = await Active.StartSlowRebuildAsync();
        await Active.SqlAsync("ALTER TABLE padding ADD note text; DELETE FROM padding WHERE id > 1");
        Record("DDL", await rebuild.FinishAsync());
        Record("view", await RebuildAsync(() => Active.SqlAsync("CREATE VIEW recent AS TABLE orders")));
        const string Plant = "UPDATE pg_database SET datconnlimit = 3 WHERE datname ~ '^vmproxy_cutover_new_'";
        Record("planted", await RebuildAsync(() => Older.UnfencedSqlAsync(Plant)));
        Record("kept", await Older.SqlAsync(Contents));
        await RecordLeftoversAsync("leftovers of failure");
    }

    private async Task RebuildUnderWritesAsync()
    {
        var load = new PostgresqlLoad("INSERT INTO orders DEFAULT VALUES RETURNING 1");
        await load.StartAsync(Active);
        Output rebuild = await RebuildAsync(async () =>
        {
            Record("check", await Application.CheckAsync("1.0"));
            await Active.SqlAsync("REFRESH MATERIALIZED VIEW total; SELECT lo_from_bytea(7, 'late'); UPDATE keyless SET n = 2");
        });
        rebuild.Require("rebuild");

        await Active.SqlAsync("CREATE TABLE later (id serial PRIMARY KEY); INSERT INTO later DEFAULT VALUES");
        await Active.SqlAsync("GRANT SELECT ON later TO added; ALTER ROLE added PASSWORD 'rotated'");
        await Application.FollowUntilAsync();
        Record("connected", $"{load.IsRunning}");
        await load.StopAsync();
    }

    private async Task<Output> RebuildAsync(Func<Task> afterDump)
    {
        // The lock keeps the rebuild from subscribing.
        await using RunningCommand holder = Older.StartSql(
            "BEGIN READ WRITE; LOCK pg_replication_origin IN SHARE MODE; SELECT 'locked';"
        );
        await holder.WaitForOutputAsync("locked");
        Task<Output> rebuild = Application.FollowAsync(rebuilds: true);
        await Older.WaitForRowAsync("SELECT 1 FROM pg_locks WHERE NOT granted AND relation = 'pg_replication_origin'::regclass");
        await afterDump();
        await holder.FinishAsync("ROLLBACK;");
        return await rebuild;
    }

    private async Task RecordLeftoversAsync(string name) =>
        Record(name, [.. await Older.LeftoversAsync(), .. await Newer.LeftoversAsync()]);
}
