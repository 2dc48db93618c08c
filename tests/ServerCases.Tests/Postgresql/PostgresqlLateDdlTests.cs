namespace VersionManager.ServerCases.Postgresql;

/// <summary>An ordinary role changes definitions while the recipe reads them, and from a function that the copy runs.</summary>
public sealed class PostgresqlLateDdlTests(PostgresqlLateDdlTests.Story story) : IClassFixture<PostgresqlLateDdlTests.Story>
{
    [Fact]
    public void Trial_IndexThatExistsOnlyDuringTheDump_IsNotRestored()
    {
        story.AssertLines("trial's DDL", "t");
        story.AssertLines("trial ran");
    }

    [Fact]
    public void Trial_TableThatIsMissingOnlyDuringTheComparison_IsNoDifference() =>
        story.AssertContains("missing in trial", "met DDL");

    [Fact]
    public void Precopy_TableDroppedBeforeItIsDumped_NamesThatDdl() => story.AssertFailed("dropped", "DROP TABLE public.job");

    [Fact]
    public void Precopy_FunctionReplacedAfterTheSnapshot_RestoresNothing()
    {
        story.AssertFailed("replaced", "CREATE FUNCTION app.count");
        story.AssertLines("restore ran");
    }

    [Fact]
    public void Check_TableReplacedWhileItIsExamined_ExaminesAgain() =>
        story.AssertContains("replaced in check", "Copies 2 databases");

    [Fact]
    public void Precopy_TableReplacedWhileItIsPublished_NamesThatDdl() =>
        story.AssertFailed("replaced in precopy", "TABLE public.job");

    [Fact]
    public void RowLoads_RenameAndRevokeAfterTheSnapshot_ChangeNothing() =>
        story.AssertContains("load", "CALL pg_temp.stage_rows('app.typed')");

    [Fact]
    public void Copy_FunctionThatRunsDdl_IsStopped()
    {
        story.AssertLines("copy ran", "built forbidden", "replicated forbidden");
        story.AssertLines("planted", "2|");
    }

    [Fact]
    public void Copy_SuperusersClientOfTheSource_CanRefreshConcurrently() => story.AssertLines("refreshed", "2");

    public sealed class Story : PostgresqlStory
    {
        private const string Setup = """
            CREATE ROLE app;
            CREATE SCHEMA AUTHORIZATION app;
            CREATE SEQUENCE app.runs;
            GRANT USAGE ON app.runs TO app;
            SET ROLE app;
            CREATE FUNCTION app.tell(way text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE
                AS $$BEGIN RAISE LOG 'TOLD % %', way, current_user; RETURN true; END$$;
            CREATE FUNCTION app.count(ways text[]) RETURNS int LANGUAGE sql AS 'SELECT 1';
            CREATE TABLE app.plain (way text PRIMARY KEY);
            """;

        private const string Domain = """
            SET ROLE app;
            CREATE DOMAIN app.told AS text CHECK (app.tell(VALUE));
            CREATE TABLE app.typed (way app.told PRIMARY KEY);
            CREATE FUNCTION app.count(ways app.told[]) RETURNS int LANGUAGE sql AS 'SELECT 1';
            """;

        private const string Planter = """
            SET ROLE app;
            CREATE FUNCTION app.plant(way text) RETURNS text LANGUAGE plpgsql AS $$
            BEGIN
                IF current_setting('application_name') <> 'psql' THEN
                    CREATE VIEW app.planted AS SELECT 1;
                END IF;
                RETURN way;
            EXCEPTION WHEN OTHERS THEN
                RAISE LOG 'TOLD % %', way, CASE WHEN SQLERRM ~ 'must not run CREATE VIEW' THEN 'forbidden' ELSE 'failed' END;
                RETURN way;
            END $$;
            CREATE FUNCTION app.key(way text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN app.plant(way); END';
            CREATE INDEX ON app.plain (app.key(way));
            INSERT INTO app.plain VALUES ('built');
            CREATE MATERIALIZED VIEW app.summary AS TABLE app.plain;
            CREATE UNIQUE INDEX ON app.summary (way);
            """;

        protected override async Task PlayAsync()
        {
            await Application.StartWithQuickLoginAsync(
                Psql.Release("1.0", Servers.DebianPostgresql),
                Psql.Release("2.0", Programs.Newer())
            );
            await Older.SqlAsync(Setup);
            Cutover trial = await BeginAsync(
                "--schema-only",
                "CREATE INDEX late ON app.plain (way) WHERE app.tell('late')",
                "DROP INDEX app.late; SELECT nextval('app.runs') \\g /dev/null"
            );
            await trial.RunAsync("check");
            await RecordSqlAsync("trial's DDL", "SELECT is_called FROM app.runs");
            Record("trial ran", PostgresqlForeignCodeTests.Told(Newer.Log));

            Cutover racing = Application.BeginCutover("2.0");
            await RecordReplacementAsync(racing, "check", "ACCESS EXCLUSIVE");
            await racing.RunAsync("check");
            await RecordReplacementAsync(racing, "precopy", "SHARE UPDATE EXCLUSIVE");
            await racing.AbortAsync();

            await Older.SqlAsync("ALTER TABLE job OWNER TO app");
            Cutover dropped = await BeginAsync("--section=pre-data", "DROP TABLE IF EXISTS public.job", "");
            await dropped.RunAsync("check");
            Record("dropped", (await dropped.TryRunAsync("precopy"))[0]);
            await dropped.AbortAsync();

            Cutover missing = await BeginAsync(
                "--schema-only",
                "",
                "DROP TABLE app.job",
                "CREATE TABLE IF NOT EXISTS app.job ()"
            );
            Record("missing in trial", (await missing.TryRunAsync("check"))[0]);

            await Older.SqlAsync(Domain);
            Cutover replaced = await BeginAsync(
                "--section=pre-data",
                "CREATE OR REPLACE FUNCTION app.count(ways app.told[] DEFAULT '{late}') RETURNS int LANGUAGE sql AS 'SELECT 1'",
                ""
            );
            await replaced.RunAsync("check");
            Record("replaced", (await replaced.TryRunAsync("precopy"))[0]);
            await replaced.AbortAsync();
            Record("restore ran", PostgresqlForeignCodeTests.Told(Newer.Log));

            await RecordLoadAsync();
            await Older.SqlAsync($"DROP TABLE app.renamed; DROP DOMAIN app.told CASCADE; {Planter}");
            await Application.SwitchAsync("2.0", () => RecordSqlAsync(
                    "refreshed",
                    """
                    INSERT INTO app.plain VALUES ('replicated');
                    REFRESH MATERIALIZED VIEW CONCURRENTLY app.summary;
                    SELECT count(*) FROM app.summary
                    """
                ));
            Record("copy ran", PostgresqlForeignCodeTests.Told(Newer.Log));
            await RecordSqlAsync("planted", "SELECT count(*), to_regclass('app.planted') FROM app.plain");
        }

        private async Task<Cutover> BeginAsync(string option, string before, string after, string beforeSnapshot = "")
        {
            await Newer.RunAsync(["sh", $"{Psql.Folder}/late-ddl.sh", Programs.Newer(), option, before, after, beforeSnapshot]);
            Cutover cutover = Application.BeginCutover("2.0");
            cutover.Variables["POSTGRES_BIN"] = "/tmp/late";
            return cutover;
        }

        // Runs a phase, and replaces a table once that waits for its lock.
        private async Task RecordReplacementAsync(Cutover cutover, string phase, string lockMode)
        {
            await using RunningCommand migration = Older.StartSql(
                $"""
                CREATE TABLE IF NOT EXISTS job (id int PRIMARY KEY);
                BEGIN;
                LOCK job IN {lockMode} MODE;
                SELECT 'locked';
                DO $$BEGIN
                    WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'job'::regclass AND NOT granted) LOOP
                        PERFORM pg_sleep(0.005);
                    END LOOP;
                END$$;
                DROP TABLE job;
                CREATE TABLE job (id int PRIMARY KEY);
                COMMIT;
                """
            );
            await migration.WaitForOutputAsync("locked");
            Record($"replaced in {phase}", (await cutover.TryRunAsync(phase))[0]);
        }

        private async Task RecordLoadAsync()
        {
            await using RunningCommand reader = Older.StartSql(
                """
                SELECT ARRAY['app.typed'::regclass::oid] AS of_owners, 'pg_temp' AS schema \gset
                \i recipe/sql/tables.sql
                BEGIN ISOLATION LEVEL REPEATABLE READ;
                SELECT 'began';
                """
            );
            await reader.WaitForOutputAsync("began");
            await Older.SqlAsync("REVOKE INSERT ON app.typed FROM app; ALTER TABLE app.typed RENAME TO renamed");
            reader.Input.WriteLine("SELECT opening FROM pg_temp.row_loads WHERE relkind = 'r'; ROLLBACK; SELECT 'ended';");
            reader.Input.Flush();
            await reader.WaitForOutputAsync("ended");
            Record("load", reader.Text);
        }
    }
}
