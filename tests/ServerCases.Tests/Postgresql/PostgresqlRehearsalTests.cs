namespace VersionManager.ServerCases.Postgresql;

/// <summary>A copy to a shadow leaves the source and its clients alone, however it ends.</summary>
public sealed class PostgresqlRehearsalTests(RehearsalStory story) : IClassFixture<RehearsalStory>
{
    [Fact]
    public void Shadow_Completed_HasTheRowsAndNoSubscription() => story.AssertLines("shadow", "1000", "3", "0");

    [Fact]
    public void Shadow_Completed_KeepsItsWritesFromTheSource() => story.AssertLines("shadow's row in the source");

    [Fact]
    public void Final_InShadow_LetsStatementsRun() => story.AssertLines("statement", "t");

    [Fact]
    public void Precopy_CopyDiffers_Fails() => story.AssertFailed("drift", "The copy differs from the source in public.drifting");

    [Fact]
    public void Final_ShadowsServerKilled_Fails() => story.AssertFailed("final without a server");

    [Theory]
    [InlineData("completed")]
    [InlineData("failed")]
    [InlineData("killed")]
    public void Cleanup_OfShadow_LeavesTheSourceAsItWas(string how) => Assert.Equal(story["source"].Lines, story[how].Lines);

    [Fact]
    public void Clients_ThroughAllRehearsals_StayConnectedAndLoseNothing() => story.AssertLines("clients", "True", "t");

    [Fact]
    public void Rollback_ToVersionThatWasStopped_HasTheWritesThatItMissed() => story.AssertLines("kept", "2", "3");
}

public sealed class RehearsalStory : PostgresqlStory
{
    private const string Sleeper = "FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600);' AND state = 'active'";

    // The final copy carries these in its own ways.
    private static readonly string[] Cases =
    [
        "keyless-tables",
        "large-objects",
        "materialized-views",
        "sequences",
        "unlogged-table",
    ];

    protected override async Task PlayAsync()
    {
        await Application.StartWithQuickLoginAsync(Psql.Release("1.0", Programs.Older));
        await Active.SqlAsync(
            $"""
            CREATE TABLE lists (id serial PRIMARY KEY, key text);
            CREATE TABLE samples AS SELECT generate_series(1, 1000) AS id;
            {ScriptOfCases("setup")}
            """
        );
        Record("source", await DescribeSourceAsync());
        var load = new PostgresqlLoad("INSERT INTO lists (key) VALUES ('load') RETURNING 1");
        await load.StartAsync(Active);

        await CompleteAsync();
        await FailAsync();
        await KillAsync();

        bool wasConnected = load.IsRunning;
        await load.StopAsync();
        string[] stored = await Active.SqlAsync($"SELECT count(*) - {load.Acknowledged} BETWEEN 0 AND {load.Unknown} FROM lists");
        Record("clients", [$"{wasConnected}", .. stored]);
        await UpgradeAndKeepAsync();
    }

    private static string ScriptOfCases(string step) =>
        string.Concat(Cases.Select(name => Psql.Include($"../cases/postgresql/{name}/{step}.sql") + "RESET ROLE;"));

    private async Task<Cutover> BeginShadowAsync(string version)
    {
        await Application.StartWithQuickLoginAsync(Psql.Release(version, Programs.NewerOrDebian) with { IsShadow = true });
        Cutover cutover = Application.BeginCutover(version);
        await cutover.RunAsync("check");
        return cutover;
    }

    private async Task CompleteAsync()
    {
        Cutover cutover = await BeginShadowAsync("2.0");
        await cutover.RunAsync("precopy");
        await Active.SqlAsync(ScriptOfCases("during"));
        await using RunningCommand statement = Active.StartSql("SELECT pg_sleep(600);");
        await Active.WaitForRowAsync($"SELECT 1 {Sleeper}");
        await Application.CompleteShadowAsync(cutover);
        await RecordSqlAsync("statement", $"SELECT pg_terminate_backend(pid) {Sleeper}");

        const string Use = """
            INSERT INTO lists (key) VALUES ('shadow');
            SELECT count(*) FROM samples; TABLE refreshed; SELECT count(*) FROM pg_subscription;
            """;
        Record("shadow", await cutover.Target.TrySqlAsync(Use));
        await RecordSqlAsync("shadow's row in the source", "SELECT id FROM lists WHERE key = 'shadow'");
        Record("completed", await DescribeSourceAsync());
        await cutover.Target.KillAsync();
    }

    private async Task FailAsync()
    {
        await Active.SqlAsync(AbortStory.Drift);
        Cutover cutover = await BeginShadowAsync("2.1");
        Record("drift", (await cutover.TryRunAsync("precopy"))[0]);
        await cutover.DiscardShadowAsync();
        await Active.SqlAsync("DROP TABLE drifting; DROP FUNCTION unstable");
        Record("failed", await DescribeSourceAsync());
    }

    private async Task KillAsync()
    {
        Cutover cutover = await BeginShadowAsync("2.2");
        await cutover.RunAsync("precopy");
        await Active.WaitForRowAsync("SELECT 1 FROM pg_replication_slots WHERE active");
        await cutover.Target.RunAsync(["sh", "-c", "kill -KILL $(head -n 1 $VM_STATE/data/postmaster.pid)"]);
        await Wait.UntilAsync(() => !cutover.Target.IsRunning);
        Record("final without a server", (await cutover.TryRunAsync("final"))[0]);
        await cutover.DiscardShadowAsync();
        Record("killed", await DescribeSourceAsync());
    }

    // As with Invoke-AppUpgrade -Keep. The stopped version still has its subscription.
    private async Task UpgradeAndKeepAsync()
    {
        await Active.SqlAsync("CREATE TABLE kept (n int PRIMARY KEY); INSERT INTO kept VALUES (1), (2)");
        await Application.StartWithQuickLoginAsync(Psql.Release("3.0", Programs.NewerOrDebian));
        await SwitchAsync("3.0", CopyMethod.Logical);
        await Older.StopAsync();
        (await Application.FollowAsync("unfollow")).Require("unfollow");
        await Active.SqlAsync("DELETE FROM kept WHERE n = 1; INSERT INTO kept VALUES (3)");
        await Application.StartAsync(Older);
        await SwitchAsync("1.0", CopyMethod.Logical);
        await RecordSqlAsync("kept", "SELECT n FROM kept ORDER BY n");
    }

    // The dump has the event triggers and replica identities.
    private async Task<string[]> DescribeSourceAsync() =>
        [.. await Active.DumpAsync("pg_dumpall", "--schema-only"), .. await Active.LeftoversAsync()];
}
