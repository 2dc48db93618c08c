namespace VersionManager.ServerCases.Postgresql;

/// <summary>An application with functions of its own goes from Debian's server to 18 and back, without any consent.</summary>
public sealed class PostgresqlOwnedCodeTests(PostgresqlOwnedCodeTests.Story story) : IClassFixture<PostgresqlOwnedCodeTests.Story>
{
    [Fact]
    public void Check_OldSource_LeavesOutReverseReplication() =>
        story.AssertFinding("check", "ReverseReplicationUnsafe", "functions of the roles app as a superuser");

    [Theory]
    [InlineData("logical", 2)]
    [InlineData("back", 3)]
    [InlineData("physical", 4)]
    public void Switch_KeepsTheRows(string step, int rows) =>
        story.AssertLines($"{step} rows", string.Join('|', Enumerable.Repeat(rows, 7)));

    [Theory]
    [InlineData("logical")]
    [InlineData("back")]
    [InlineData("physical")]
    public void Switch_RunsNoFunctionAsASuperuser(string step)
    {
        story.AssertContains($"{step} ran", "domain role", "generated role", "index role", "partition role", "view role");
        story.AssertContains($"{step} ran", "json role");
        Assert.DoesNotContain("superuser", story[$"{step} ran"].Text);
    }

    [Theory]
    [InlineData("logical")]
    [InlineData("back")]
    [InlineData("physical")]
    public void Switch_EnforcesTheChecksAfterwards(string step) => story.AssertFailed($"{step} check", "of_superuser_way_check");

    [Theory]
    [InlineData("logical")]
    [InlineData("back")]
    [InlineData("physical")]
    public void Switch_KeepsTheConstraints(string step)
    {
        story.AssertContains($"{step} constraints", "inherited|child|t|f|1|2|", "violated|parent|f|t|0|2|");
        Assert.Equal(story["first constraints"].Lines, story[$"{step} constraints"].Lines);
    }

    [Fact]
    public void Precopy_CodeAddedAfterTheCheck_IsRefused() => story.AssertFailed("late", "CodeRunsAsSuperuser:app");

    public sealed class Story : PostgresqlStory
    {
        private const string Counts = """
            SELECT (SELECT count(*) FROM app.checked), (SELECT count(ways) FROM app.typed),
                (SELECT count(copy) FROM app.generated), (SELECT count(*) FROM app.indexed), (SELECT count(*) FROM app.split),
                (SELECT count(*) FROM app.unlogged), (SELECT count(*) FROM app.summary)
            """;

        private const string Constraints = """
            SELECT conname, relname, convalidated, conislocal, coninhcount, relchecks, obj_description(k.oid, 'pg_constraint')
            FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid WHERE contype = 'c' ORDER BY 1, 2
            """;

        protected override async Task PlayAsync()
        {
            await Application.StartWithQuickLoginAsync(
                Psql.Release("1.0", Servers.DebianPostgresql),
                Psql.Release("2.0", Programs.Newer())
            );
            await Older.SqlAsync(Psql.Include("owned-code.sql"));
            await RecordSqlAsync("first constraints", Constraints);
            Cutover late = Application.BeginCutover("2.0");
            Record("check", await late.RunAsync("check"));
            await Older.SqlAsync("SET ROLE app; CREATE INDEX late ON app.checked (id) WHERE app.tell('late') <> ''");
            Record("late", (await late.TryRunAsync("precopy"))[0]);
            await late.AbortAsync();
            await Older.SqlAsync("DROP INDEX app.late");

            await RecordSwitchAsync("logical", "2.0", CopyMethod.Logical);
            await RecordSwitchAsync("back", "1.0", CopyMethod.Logical);
            Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
            await RecordSwitchAsync("physical", "2.0", CopyMethod.Physical);
        }

        private async Task RecordSwitchAsync(string step, string version, CopyMethod method)
        {
            await SwitchAsync(version, method, $"INSERT INTO of_superuser VALUES ('{step}'); SET ROLE app; CALL app.write()");
            await RecordSqlAsync($"{step} rows", Counts);
            await RecordSqlAsync($"{step} constraints", Constraints);
            await RecordSqlAsync($"{step} check", "INSERT INTO of_superuser VALUES ('')");
            Record($"{step} ran", PostgresqlForeignCodeTests.Told(Older.Log + Newer.Log));
        }
    }
}
