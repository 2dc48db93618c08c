namespace VersionManager.ServerCases.Postgresql;

/// <summary>An ordinary role's code and privileges, through a physical copy and a rollback by reverse replication.</summary>
public sealed class PostgresqlForeignCodeTests(PostgresqlForeignCodeTests.Story story)
    : IClassFixture<PostgresqlForeignCodeTests.Story>
{
    [Fact]
    public void Check_RunsTheRolesCodeOnlyAsThatRole() => story.AssertLines("check ran", "a role", "cast role", "index role");

    [Fact]
    public void Check_CodeThatNoCopyAvoids_NamesTheRoleToAccept() =>
        story.AssertFailed("check", "-Accept CodeRunsAsSuperuser:intern,CodeRunsAsSuperuser:splitter.");

    [Fact]
    public void Replication_RunsACheckAsTheTablesOwner() => story.AssertLines("replication ran", "replicated role");

    [Fact]
    public void Rollback_AfterTheLastColumnPrivilegeIsRevoked_KeepsItRevoked() => story.AssertLines("privileges", "f|");

    [Fact]
    public void Restore_IncludesThePartitionsChecks() => story.AssertLines("in definitions", "splitter");

    [Fact]
    public void Pause_EndsAnOrdinarySessionThatHasTheVerifiersName() => story.AssertLines("posing", "0");

    internal static IEnumerable<string> Told(string log) =>
        log.Split("LOG:  TOLD ")
            .Skip(1)
            .Select(rest => string.Join(' ', rest.Split(' ', '\n')[..2]))
            .Distinct()
            .Order(StringComparer.Ordinal);

    public sealed class Story : PostgresqlStory
    {
        protected override async Task PlayAsync()
        {
            await Application.StartWithQuickLoginAsync(
                Psql.Release("1.0", Servers.DebianPostgresql),
                Psql.Release("2.0", Programs.Newer()).WithVariable("POSTGRES_COPY_METHOD", "physical")
            );
            await Older.SqlAsync(Psql.Include("foreign-code.sql") + "DO 'BEGIN RAISE LOG ''READY''; END'");
            await Wait.UntilAsync(() => Older.Log.Contains("LOG:  READY"));

            Record("check", await Application.CheckAsync("2.0"));
            Application.Settings["ACCEPT_FINDINGS"] = "CodeRunsAsSuperuser";
            (await Application.CheckAsync("2.0")).Require("check");
            Record("check ran", Told(Older.Log.Split("LOG:  READY")[1] + Newer.Log));

            await RecordSqlAsync(
                "in definitions",
                """
                SET client_min_messages = warning;
                \set schema pg_temp
                \i recipe/sql/tables.sql
                SELECT DISTINCT author FROM pg_temp.foreign_code() WHERE is_in_definition AND kind = 'Check' ORDER BY 1;
                """
            );
            await RecordSqlAsync(
                "posing",
                """
                CREATE ROLE poser LOGIN PASSWORD 'x';
                BEGIN;
                CREATE EXTENSION dblink;
                CREATE SCHEMA vmproxy_cutover;
                \i recipe/sql/unstreamed.sql
                SELECT dblink_connect(format('host=127.0.0.1 user=poser password=x dbname=%s application_name=%L',
                    current_database(), 'vmproxy_cutover verifier')), dblink_exec('BEGIN') \gset
                CALL vmproxy_cutover.end_transactions();
                SELECT count(*) FROM pg_stat_activity WHERE usename = 'poser';
                ROLLBACK;
                """
            );

            await SwitchAsync("2.0", CopyMethod.Physical, "INSERT INTO intern.checked VALUES ('replicated')");
            Record("replication ran", Told(Newer.Log).Where(line => line.StartsWith("replicated", StringComparison.Ordinal)));

            await Newer.SqlAsync("REVOKE SELECT (salary) ON intern.staff FROM reporter");
            await Application.FollowUntilAsync();
            await SwitchAsync("1.0", CopyMethod.Followed);
            await RecordSqlAsync(
                "privileges",
                "SELECT has_column_privilege('reporter', oid, 'salary', 'SELECT'), relacl FROM pg_class WHERE relname = 'staff'"
            );
        }
    }
}
