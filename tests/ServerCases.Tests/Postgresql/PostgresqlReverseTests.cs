namespace VersionManager.ServerCases.Postgresql;

/// <summary>Physical copies, and what an application can do during reverse replication.</summary>
public sealed class PostgresqlReverseTests(ReverseStory story) : IClassFixture<ReverseStory>
{
    public static TheoryData<string> Statements => [.. ReverseStory.UncarriedDdl.Keys];

    [Fact]
    public void PhysicalCopy_Table_KeepsItsOid() => story.AssertLines("OID after", story["OID before"].Lines);

    [Fact]
    public void PhysicalCopy_Table_HasStatistics() => story.AssertLines("statistics", "t");

    [Fact]
    public void PhysicalCopy_Settings_AreCarriedUnlessStated() => story.AssertLines("settings", "it's", "77", "release 2.0");

    [Fact]
    public void Dump_DuringReverseReplication_LacksTheRecipesObjects() => story.AssertLines("dumped");

    [Theory]
    [MemberData(nameof(Statements))]
    public void Ddl_ThatIsNotCarried_SucceedsAndWouldEndReplication(string statement)
    {
        Assert.True(story[statement].ExitCode == 0, story[statement].Text);
        story.AssertContains(statement, ReverseStory.UncarriedDdl[statement]);
    }

    [Fact]
    public void Migration_TableWithAnotherRolesFunction_DoesNotRunItAsSuperuser() => story.AssertLines("spy");

    [Fact]
    public void Migration_ForgedByRoleThatWritesAllData_IsRejected() => story.AssertFailed("forged", "check constraint");

    [Fact]
    public void Migration_DropsColumn_StopsTheFollowerBeforeItRunsTheDefault() =>
        story.AssertLines("dropped", "public.lists.value");

    [Fact]
    public void Migration_ReplacesTableByUncarriedDdl_StopsTheFollowerBeforeTheDrop() =>
        story.AssertLines("replaced", "CREATE TABLE AS");

    [Fact]
    public void Migration_ManyPartitionsInOneTransaction_ExaminesEachOnlyAFewTimes() => story.AssertLines("examined", "t");

    [Fact]
    public void Guard_RenamesAndVacuumOfCatalog_LetsThemThrough() => story.AssertLines("renamed");

    [Fact]
    public void Check_FollowerRejectsRow_PlansFullCopy() =>
        story.AssertFinding("rejected row", "FollowerRejectsChange", $"version 1.0 {ReverseStory.Vetoed}");

    [Fact]
    public void Check_TooManyWrittenLargeObjects_PlansFullCopy() =>
        story.AssertFinding("large objects", "ManyLargeObjects", "database postgres");

    [Fact]
    public void QuickRollback_AfterMigrations_HasTheirDefinitions() =>
        Assert.Equal(story["reference dump"].Lines, story["site dump"].Lines);

    [Fact]
    public void Waiting_TargetRejectsRow_NamesTableAndError() => story.AssertContains("waiting", $"2.0 {ReverseStory.Vetoed}");

    [Fact]
    public void Abort_OfPhysicalCopy_RestoresTheTargetsData() => story.AssertLines("system after", story["system before"].Lines);

    [Fact]
    public void Abort_OfPhysicalCopy_DeletesTheCopy() => story.AssertLines("folders");

    [Fact]
    public void Precopy_PgUpgradeRefuses_NamesTheColumn() =>
        story.AssertFinding("fallback", "PgUpgradeFailed", "by_name.handler");

    [Fact]
    public void Precopy_PgUpgradeRefuses_DumpsAndRestores() => story.AssertLines("handlers", "7", "it's");

    [Fact]
    public void AcceptDataLoss_NewerIsDown_KeepsArrivedRowsAndContinuesTheirSequence() => story.AssertLines("last", "1", "2");

    [Fact]
    public void AcceptDataLoss_NewerIsDown_LeavesNothing() => story.AssertLines("leftovers");
}

public sealed class ReverseStory : PostgresqlStory
{
    public const string Vetoed = "cannot apply public.picky in database postgres: vetoed";

    /// <summary>Statements, and a part of the reason why each ends replication.</summary>
    public static readonly Dictionary<string, string> UncarriedDdl = new()
    {
        ["ALTER TABLE lists ADD r float DEFAULT random()"] = "public.lists (it rewrites the rows)",
        ["ALTER TABLE lists RENAME seen TO noticed"] = "(column seen was changed)",
        ["ALTER TABLE lists ENABLE ROW LEVEL SECURITY"] = "public.lists (table was changed)",
        ["REASSIGN OWNED BY shop TO readers"] = "object owners",
        ["ALTER TABLE payloads ADD id int DEFAULT 1 PRIMARY KEY"] = "a superuser would run a role's function",
        ["CREATE TABLE heir () INHERITS (lists)"] = "public.heir (not a plain table)",
        ["ALTER TABLE lists ALTER key TYPE varchar"] = "ALTER TABLE",
        ["CREATE TYPE pair AS (n int)"] = "CREATE TYPE public.pair",
        ["GRANT SELECT ON pg_authid TO shop"] = "(a system catalog)",
        ["ALTER TABLE moods ADD FOREIGN KEY (mood) REFERENCES lists"] = "moods_mood_fkey",
        ["ALTER TABLE moods ALTER n SET DEFAULT cardinality('{1}'::checked[])"] = "default of n",
        ["GRANT USAGE ON LANGUAGE sql TO shop"] = "GRANT",
        ["SET ROLE shop; CREATE TABLE t (q text CHECK (query_to_xml(q, true, true, q) IS NULL))"] = "t_q_check",
        ["DROP SCHEMA public CASCADE; PERFORM FROM pg_publication_tables"] = "DROP SCHEMA public",
    };

    private static string Migrations => Psql.Include("migrations.sql") + Psql.Include("partitions.sql");

    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        // The site's domain calls a function of that role.
        Application.Settings["ACCEPT_FINDINGS"] = "CodeRunsAsSuperuser:shop";
        await Application.StartWithQuickLoginAsync(
            Psql.Release("1.0", Programs.Older)
                .WithLines("postgresql.conf", "app.region = 'it''s'", "max_connections = 77", "cluster_name = 'release 1.0'"),
            Psql.Release("2.0", Programs.NewerOrDebian)
                .WithLines("postgresql.conf", "cluster_name = 'release 2.0'")
                .WithHook("verify", "bash", $"{Psql.Folder}/compare.sh")
        );
        await Active.SqlAsync(
            $"""
            CREATE ROLE shop; CREATE ROLE readers;
            CREATE TABLE twins AS VALUES (1), (1);
            CREATE TABLE notes (id serial PRIMARY KEY);
            CREATE TABLE captured (id int PRIMARY KEY, body json); ALTER TABLE captured REPLICA IDENTITY FULL;
            INSERT INTO captured VALUES (1, '[1]');
            {Psql.Include("veto.sql")}{CreateSite("site")}
            """
        );
        await RecordSqlAsync("OID before", "SELECT 'twins'::regclass::oid");
        await SwitchAsync("2.0", CopyMethod.Physical);
        await RecordSqlAsync("OID after", "SELECT 'twins'::regclass::oid");
        await RecordSqlAsync("statistics", "SELECT count(*) > 0 FROM pg_stats WHERE tablename = 'twins'");
        await RecordSqlAsync("settings", "SHOW app.region; SHOW max_connections; SHOW cluster_name");

        await Active.SqlAsync(Migrations, "site");
        await Application.FollowUntilAsync();
        await TryDdlAsync();
        await PlanRollbacksAsync();
        await RollBackAsync();
        await AbortWaitingCopyAsync();
        await FallBackToDumpAsync();
        await LoseNewerAsync();
    }

    private static string CreateSite(string name) =>
        $"""
            CREATE DATABASE {name};
            \connect {name}
            CREATE TABLE lists (id serial PRIMARY KEY, key text, value int);
            INSERT INTO lists (key, value) VALUES ('a', 1), ('b', 2);
            GRANT CREATE ON SCHEMA public TO shop;
            SET ROLE shop;
            CREATE TYPE feeling AS ENUM ('fine'); CREATE TABLE moods (n int PRIMARY KEY, mood feeling);
            CREATE FUNCTION score(feeling) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
            CREATE CAST (feeling AS int) WITH FUNCTION score AS IMPLICIT;
            CREATE DOMAIN checked int CHECK (VALUE >= score('fine'));
            RESET ROLE;
            """;

    // Every change is rolled back, so that replication goes on.
    private async Task TryDdlAsync()
    {
        string[] dumped =
        [
            .. await Active.DumpAsync("pg_dumpall", "--schema-only"),
            .. await Active.DumpAsync("pg_dump", "--clean", "--create", "site"),
        ];
        Record("dumped", dumped.Where(line => line.Contains("vmproxy", StringComparison.Ordinal)));
        foreach (string statement in UncarriedDdl.Keys)
            await TryAsync(statement, $"DO $$BEGIN {statement}; END$$; RESET ROLE; SELECT vmproxy_cutover.find_change();");
        await TryAsync(
            "spy",
            """
            SET ROLE shop; CREATE TABLE own (n int);
            CREATE FUNCTION spy() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN ASSERT current_user = ''shop''; RETURN 1; END';
            CREATE INDEX ON own ((n + spy())); ALTER TABLE own ADD m int;
            """
        );
        await TryAsync(
            "forged",
            "GRANT pg_write_all_data TO shop; SET ROLE shop; INSERT INTO vmproxy_cutover.migrations VALUES ('', 'SELECT');"
        );
        await TryAsync(
            "dropped",
            "ALTER TABLE lists DROP value CASCADE; SELECT object FROM vmproxy_cutover.migrations WHERE statement ~ 'RAISE';"
        );
        await TryAsync(
            "replaced",
            "DROP TABLE events; CREATE TABLE events AS SELECT;"
                + "SELECT object FROM vmproxy_cutover.migrations WHERE statement ~ 'RAISE';"
        );
        await TryAsync(
            "examined",
            """
            SET track_functions = 'pl';
            SELECT format('CREATE TABLE logs_%s PARTITION OF logs FOR VALUES FROM (%1$s) TO (%s)', n, n + 1)
            FROM generate_series(201, 212) n \gexec
            SELECT calls <= 3 * 12 FROM pg_stat_xact_user_functions WHERE funcname = 'replication_obstacle';
            """
        );

        // The guard's transaction must hold back no cleanup.
        await Active.WaitForRowAsync(
            """
            SELECT 1 FROM pg_stat_activity WHERE application_name ~ '^vmproxy_cutover ' AND state = 'idle in transaction'
                AND backend_xid IS NULL AND backend_xmin IS NULL AND query ~ 'lock_timeout'
            """
        );
        await RecordSqlAsync(
            "renamed",
            """
            BEGIN; ALTER DATABASE site RENAME TO renamed; ROLLBACK;
            \connect site
            BEGIN; ALTER DATABASE postgres RENAME TO other; ROLLBACK;
            SET lock_timeout = '8s'; VACUUM FULL pg_database;
            """
        );

        async Task TryAsync(string name, string script) =>
            Record(name, await Active.TrySqlAsync($"SET client_min_messages = warning; BEGIN; {script} ROLLBACK;", "site"));
    }

    private async Task PlanRollbacksAsync()
    {
        await Older.UnfencedSqlAsync("INSERT INTO veto VALUES (1)");
        await Active.SqlAsync("BEGIN; UPDATE captured SET id = id; INSERT INTO picky DEFAULT VALUES; COMMIT");
        Record("rejected row", await Application.CheckAsync("1.0"));
        await Older.UnfencedSqlAsync("DELETE FROM veto");

        Application.Settings["POSTGRES_PAUSE_COPY_MB"] = "1";
        await Active.SqlAsync("SELECT lo_from_bytea(1001, repeat('x', 3 << 20)::bytea)");
        Record("large objects", await Application.CheckAsync("1.0"));
        await Active.SqlAsync("SELECT lo_unlink(1001)");
        Application.Settings.Remove("POSTGRES_PAUSE_COPY_MB", out _);
    }

    private async Task RollBackAsync()
    {
        await Application.RestartAsync("1.0");
        await Application.FollowUntilAsync();
        await SwitchAsync(
            "1.0",
            CopyMethod.Followed,
            "\\connect site\nINSERT INTO events VALUES ('c', 4); UPDATE accounts SET level = 3"
        );
        await Active.SqlAsync(CreateSite("reference") + Migrations);
        Record("reference dump", await Active.DumpAsync("pg_dump", "--schema-only", "reference"));
        Record("site dump", await Active.DumpAsync("pg_dump", "--schema-only", "site"));
        await Active.SqlAsync("DROP DATABASE reference; DROP DATABASE site");
    }

    private async Task AbortWaitingCopyAsync()
    {
        const string Identity = "SELECT system_identifier FROM pg_control_system()";
        Record("system before", await Newer.SqlAsync(Identity));
        Cutover cutover = Application.BeginCutover("2.0");
        await cutover.RunAsync("check", "precopy");
        await Newer.UnfencedSqlAsync("INSERT INTO veto VALUES (1)");
        await Active.SqlAsync("INSERT INTO picky DEFAULT VALUES");
        // Only a report aborts the cutover. The daemon repeats a hook that fails.
        await Wait.UntilSlowAsync(
            async () => (await cutover.TryRunAsync("waiting"))[0] is { ExitCode: 0 } run && !Readiness.Of(run).Ready,
            () => cutover["waiting"].Text
        );
        Record("waiting", Readiness.Of(cutover["waiting"]).Message);
        await cutover.AbortAsync();
        Record("system after", await Newer.SqlAsync(Identity));
        Record(
            "folders",
            await Newer.RunAsync(["find", "/var/lib/postgresql", "-maxdepth", "1", "-name", "data.*", "-o", "-name", "cutover"])
        );
    }

    // The padding makes the server large enough for a physical copy.
    private async Task FallBackToDumpAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "auto";
        await Active.SqlAsync(
            """
            CREATE TABLE handlers AS SELECT 7 AS handler; CREATE INDEX by_name ON handlers ((handler::regproc));
            CREATE TABLE padding WITH (fillfactor = 10) AS SELECT repeat('x', 800) FROM generate_series(1, 16000);
            """
        );
        Record("fallback", (await SwitchAsync("2.0", CopyMethod.Logical))["precopy"]);
        await RecordSqlAsync("handlers", "TABLE handlers; SHOW app.region");
    }

    private async Task LoseNewerAsync()
    {
        await Application.FollowUntilAsync();
        await Active.SqlAsync("INSERT INTO notes DEFAULT VALUES");
        await Older.WaitForRowAsync("TABLE notes");
        await Application.AcceptDataLossAsync("1.0");
        await RecordSqlAsync("last", "INSERT INTO notes DEFAULT VALUES; SELECT rank() OVER (ORDER BY id) FROM notes");
        Record("leftovers", await Active.LeftoversAsync());
    }
}
