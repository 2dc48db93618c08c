namespace VersionManager.ServerCases.Postgresql;

/// <summary>The jobs of pg_cron run in the active version only.</summary>
public sealed class PostgresqlCronTests(CronStory story) : IClassFixture<CronStory>
{
    [Theory]
    [InlineData("after the upgrade", "1 1")]
    [InlineData("after the rollback and a restart", "1 1")]
    [InlineData("after losing the clients while down", "1 2")]
    public void StartJob_InEachVersion_RunsOnlyWhenItBecomesActive(string moment, string runs) => story.AssertLines(moment, runs);

    [Theory]
    [InlineData("long job in 1.0")]
    [InlineData("long job in 2.0")]
    public void Deactivate_RunningJob_CancelsIt(string job) => story.AssertLines(job);

    [Fact]
    public void QuickRollback_Launcher_IsNotRestarted() => story.AssertLines("launcher after", story["launcher before"].Lines);

    [Fact]
    public void QuickRollback_ChangedJobs_KeepsThem() => story.AssertLines("jobs after", story["jobs before"].Lines);

    [Fact]
    public void QuickRollback_CancelledRuns_AreInTheHistory() => story.AssertLines("history", "failed", "failed");

    [Fact]
    public void NewMinute_InInactiveVersion_RunsNothing() => story.AssertLines("idle after", story["idle before"].Lines);

    [Fact]
    public void MinuteJob_ThroughSwitches_NeverRunsTwice() => story.AssertLines("repeated minutes");

    [Theory]
    [InlineData("physical")]
    [InlineData("logical")]
    public void Shadow_HasTheJobs_RunsNone(string method) => story.AssertLines($"{method} shadow", "4", "0 runs");

    [Fact]
    public void AcceptDataLoss_OlderVersion_GetsItsExtensionBack() => story.AssertLines("extension", "pg_cron");
}

public sealed class CronStory : CronServerStory
{
    private const string Launcher = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'pg_cron launcher'";
    private const string Jobs = "SELECT * FROM cron.job ORDER BY 1";

    protected override async Task PlayAsync()
    {
        await StartWithJobsAsync();
        await SwitchAndRollBackAsync();

        string since = (await Active.SqlAsync("SELECT now()"))[0];
        await Application.RestartAsync("2.0");
        await Newer.WaitForRowAsync(Launcher);
        Record("idle before", [.. await Newer.SqlAsync(Launcher), .. Runs(Newer)]);
        // The shadows use the time until the next minute.
        await MakeShadowAsync("3.0", CopyMethod.Physical);
        await Active.RunAsync(["mkdir", "/var/lib/postgresql/fast"]);
        await Active.SqlAsync("CREATE TABLESPACE fast LOCATION '/var/lib/postgresql/fast'");
        await MakeShadowAsync("4.0", CopyMethod.Logical);
        await Active.SqlAsync("DROP TABLESPACE fast");
        await Active.WaitForRowAsync($"SELECT 1 FROM ticks WHERE minute > '{since}'");
        Record("idle after", [.. await Newer.SqlAsync(Launcher), .. Runs(Newer)]);
        RecordStarts("after the rollback and a restart");
        await RecordSqlAsync("repeated minutes", "SELECT minute FROM ticks GROUP BY 1 HAVING count(*) > 1");

        await LoseClientsWhileDownAsync();
    }

    private async Task SwitchAndRollBackAsync()
    {
        await RecordSqlAsync("launcher before", Launcher);
        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        await SwitchAsync("2.0", CopyMethod.Physical);
        await WaitForStartsAsync(1);
        await Active.WaitForRowAsync(LongJob);
        RecordStarts("after the upgrade");
        Record("long job in 1.0", await Older.SqlAsync(LongJob));

        await Active.SqlAsync("SELECT cron.schedule('added', '0 0 30 2 *', 'SELECT'), cron.alter_job(2, '*/1 * * * *')");
        Record("jobs before", await Active.SqlAsync(Jobs));
        await Application.FollowUntilAsync();
        await SwitchAsync("1.0", CopyMethod.Followed);
        await RecordSqlAsync("launcher after", Launcher);
        Record("long job in 2.0", await Newer.SqlAsync(LongJob));
        await RecordSqlAsync("jobs after", Jobs);
        await RecordSqlAsync("history", "SELECT status FROM cron.job_run_details WHERE jobid = 3");
    }

    private async Task MakeShadowAsync(string version, CopyMethod method)
    {
        string name = method == CopyMethod.Physical ? "physical" : "logical";
        Application.Settings["POSTGRES_COPY_METHOD"] = name;
        await Application.StartWithQuickLoginAsync(ReleaseWithCron(version, workers: "off") with { IsShadow = true });
        Cutover cutover = Application.BeginCutover(version);
        await cutover.RunAsync("check", "precopy");
        Assert.Equal(method, cutover.Method());
        await Application.CompleteShadowAsync(cutover);
        Guest shadow = cutover.Target;
        await shadow.WaitForRowAsync($"{Launcher} AND wait_event = 'Extension'");
        Record($"{name} shadow", [.. await shadow.SqlAsync("SELECT count(*) FROM cron.job"), $"{Runs(shadow).Length} runs"]);
        await shadow.KillAsync();
    }

    private async Task LoseClientsWhileDownAsync()
    {
        await Active.SqlAsync("DELETE FROM cron.job WHERE jobname = 'long'");
        await SwitchAsync("2.0", CopyMethod.Logical);
        await WaitForStartsAsync(2);
        await Application.FollowUntilAsync();
        await Application.AcceptDataLossAsync("1.0");
        await RecordSqlAsync("extension", "SELECT extname FROM pg_extension WHERE extname ~ 'cron'");

        await Application.StartAsync(Newer);
        await Newer.WaitForRowAsync($"{Launcher} AND EXISTS (SELECT FROM pg_extension WHERE extname ~ 'suspended')");
        RecordStarts("after losing the clients while down");
    }
}
