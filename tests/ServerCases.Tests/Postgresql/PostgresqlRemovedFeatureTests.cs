namespace VersionManager.ServerCases.Postgresql;

/// <summary>The check of an upgrade from 12 to 18, in a database whose definitions the trial must not restore.</summary>
public sealed class PostgresqlRemovedFeatureTests(PostgresqlRemovedFeatureTests.Story story)
    : IClassFixture<PostgresqlRemovedFeatureTests.Story>
{
    [Theory]
    [InlineData("index public.names_key", "its column's collation")]
    [InlineData("operator public.!!!", "postfix")]
    [InlineData("aggregate public.collect", "anycompatiblearray")]
    [InlineData("public.positions.saved", "row types of sequences")]
    [InlineData("index public.spans_text", "not immutable")]
    [InlineData("public.documents.words", "empty lexemes")]
    [InlineData("public.documents.flag", "beyond ASCII")]
    [InlineData("inside on public.shapes", "uses operator box @ box")]
    [InlineData("view public.backups", "uses function pg_is_in_backup")]
    [InlineData("view public.last_oids", "uses column pg_database.datlastsysoid")]
    [InlineData("function public.untyped", "uses type opaque")]
    public void Check_RemovedFeature_NamesTheObject(string name, string cause) =>
        story.AssertFinding("removed", "UnrestorableDefinition", name, cause);

    [Fact]
    public void Check_SimilarObjects_AreNotRefused() => Assert.DoesNotContain("harmless", story["removed"].LastLine);

    [Theory]
    [InlineData("public.grants.entry")]
    [InlineData("public.methods.saved")]
    [InlineData("conversion public.latin")]
    public void Check_ObjectThatPgUpgradeRefuses_PreventsAPhysicalCopy(string name) =>
        story.AssertFinding(name, "PhysicalCopyImpossible", name);

    [Theory]
    [InlineData("operator_precedence_warning")]
    [InlineData("pg_start_backup")]
    [InlineData("buffers_backend")]
    [InlineData("autoinc")]
    public void Check_DatabaseWithoutRestore_TriesSettingsPrivilegesAndLibraries(string name) =>
        story.AssertFinding(name, "DefinitionRejected", name);

    [Fact]
    public void Check_ChangedDefaults_ListsThoseOfClients()
    {
        string plan = story["clean"].Require("check").Text;

        Assert.Contains("ssl_min_protocol_version", plan);
        Assert.DoesNotMatch("krb_server_keyfile|log_checkpoints", plan);
    }

    public sealed class Story : PostgresqlStory
    {
        private const string ForeignCode = """
            CREATE FUNCTION half(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 2';
            ALTER FUNCTION half OWNER TO pg_monitor;
            CREATE TABLE indexed (id int PRIMARY KEY);
            CREATE INDEX ON indexed (half(id));
            """;

        protected override async Task PlayAsync()
        {
            Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
            Application.Settings["ACCEPT_FINDINGS"] = "CodeRunsAsSuperuser:pg_monitor,StoredLexemes";
            await Application.StartWithQuickLoginAsync(
                Psql.Release("1.0", Servers.FromConda("postgresql=12")),
                Psql.Release("2.0", Programs.Newer())
            );
            await Active.SqlAsync(ForeignCode);
            Record("clean", await Application.CheckAsync("2.0"));
            await CheckAsync(
                "public.grants.entry",
                "CREATE TYPE entry AS (items aclitem[]); CREATE TABLE grants (entry entry)",
                "DROP TABLE grants"
            );
            await CheckAsync("public.methods.saved", "CREATE TABLE methods (saved pg_am)", "DROP TABLE methods");
            await CheckAsync(
                "conversion public.latin",
                "CREATE CONVERSION latin FOR 'LATIN1' TO 'UTF8' FROM iso8859_1_to_utf8",
                "DROP CONVERSION latin"
            );
            await CheckAsync(
                "operator_precedence_warning",
                "ALTER DATABASE postgres SET operator_precedence_warning = on",
                "ALTER DATABASE postgres RESET ALL"
            );
            await CheckAsync(
                "pg_start_backup",
                "GRANT EXECUTE ON FUNCTION pg_start_backup TO pg_monitor",
                "REVOKE EXECUTE ON FUNCTION pg_start_backup FROM pg_monitor"
            );
            await CheckAsync(
                "buffers_backend",
                "GRANT SELECT (buffers_backend) ON pg_stat_bgwriter TO pg_monitor",
                "REVOKE SELECT (buffers_backend) ON pg_stat_bgwriter FROM pg_monitor"
            );
            await CheckAsync(
                "autoinc",
                """
                CREATE FUNCTION autoinc() RETURNS trigger LANGUAGE c AS '$libdir/autoinc';
                UPDATE pg_proc SET probin = '$libdir/absent' WHERE proname = 'autoinc';
                """,
                "DROP FUNCTION autoinc"
            );
            await Active.SqlAsync(Psql.Include("removed-features.sql"));
            Record("removed", await Application.CheckAsync("2.0"));
        }

        private async Task CheckAsync(string name, string setup, string undo)
        {
            await Active.SqlAsync(setup);
            Record(name, await Application.CheckAsync("2.0"));
            await Active.SqlAsync(undo);
        }
    }
}
