namespace VersionManager.ServerCases.Postgresql;

/// <summary>An older version that rejects a change is reported, retains only so much WAL, and gets a full copy.</summary>
public sealed class PostgresqlStallTests(StallStory story) : IClassFixture<StallStory>
{
    [Fact]
    public void Follow_RowRejected_WarnsWithTableAndError() => story.AssertContains("stall", "Ready: False", "Stalled: True");

    [Fact]
    public void Check_RowRejected_PlansFullCopy() => story.AssertFinding("plan", "FollowerRejectsChange", StallStory.Vetoed);

    [Fact]
    public void Rollback_RowRejected_HasTheRow() => story.AssertLines("picky", "1");

    [Fact]
    public void Follow_TooMuchWalRetained_EndsReplication() => story.AssertContains("WAL", "Ready: False", "has ended");

    [Fact]
    public void Rollback_TooMuchWalRetained_HasAllRows() => story.AssertLines("samples", "4000|2");

    [Fact]
    public void Follow_MigrationRejected_EndsReplication() =>
        story.AssertContains(
            "migration",
            "Ready: False",
            "cannot apply the migration of public.veto (index once) in database postgres: could not"
        );

    [Fact]
    public void Rollback_MigrationRejected_HasItsIndex() => story.AssertLines("index", "once");

    [Theory]
    [InlineData("leftovers after too much WAL")]
    [InlineData("leftovers after the migration")]
    public void Follow_EndsReplication_LeavesNothing(string moment) => story.AssertLines(moment);
}

public sealed class StallStory : PostgresqlStory
{
    public const string Vetoed = $"1.0 {ReverseStory.Vetoed}";

    protected override async Task PlayAsync()
    {
        await StartAsync();
        await Active.SqlAsync($"CREATE TABLE samples (id int PRIMARY KEY, body text);{Psql.Include("veto.sql")}");

        await UpgradeAndVetoAsync("INSERT INTO picky DEFAULT VALUES");
        await RecordReportAsync("stall", Vetoed);
        Record("plan", (await SwitchAsync("1.0", CopyMethod.Logical))["check"]);
        await RecordSqlAsync("picky", "SELECT count(*) FROM picky");

        await UpgradeAndVetoAsync(
            "INSERT INTO picky DEFAULT VALUES; INSERT INTO samples SELECT n, repeat('x', 1000) FROM generate_series(1, 4000) n"
        );
        Application.Settings["POSTGRES_ROLLBACK_WAL_MB"] = "2";
        await RecordReportAsync("WAL", "more than POSTGRES_ROLLBACK_WAL_MB");
        Record("leftovers after too much WAL", await Active.LeftoversAsync());
        Application.Settings.Remove("POSTGRES_ROLLBACK_WAL_MB", out _);
        await SwitchAsync("1.0", CopyMethod.Logical);
        await RecordSqlAsync(
            "samples",
            "SELECT count(*), (SELECT count(*) FROM picky) FROM samples WHERE length(body) = 1000; TRUNCATE samples"
        );

        await UpgradeAndVetoAsync("CREATE UNIQUE INDEX once ON veto (n)");
        await RecordReportAsync("migration", "has ended");
        Record("leftovers after the migration", await Active.LeftoversAsync());
        await SwitchAsync("1.0", CopyMethod.Logical);
        await RecordSqlAsync("index", "SELECT to_regclass('once')");
    }

    private async Task UpgradeAndVetoAsync(string rejected)
    {
        await SwitchAsync("2.0", CopyMethod.Logical);
        await Older.UnfencedSqlAsync("INSERT INTO veto VALUES (1), (1)");
        await Active.SqlAsync(rejected);
    }
}
