namespace VersionManager.ServerCases.Postgresql;

/// <summary>A story of Debian's server with the jobs of cron.sql.</summary>
public abstract class CronServerStory : PostgresqlStory
{
    protected const string LongJob = "SELECT pid FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(3600)'";

    /// <summary>A release whose jobs run in background workers, or else in sessions.</summary>
    protected static Release ReleaseWithCron(string version, string workers) =>
        Psql.Release(version, Servers.DebianPostgresql)
            .WithLines(
                "postgresql.conf",
                "shared_preload_libraries = 'pg_cron'",
                "cron.host = '/tmp/postgresql'",
                $"cron.use_background_workers = {workers}"
            );

    /// <summary>The name of each job that has run in a version.</summary>
    protected static string[] Runs(Guest guest)
    {
        string path = $"{guest.Node.StateFolder(guest.Version)}/runs";
        return File.Exists(path) ? File.ReadAllLines(path) : [];
    }

    /// <summary>Starts both versions, and returns when 1.0 has started its jobs.</summary>
    protected async Task StartWithJobsAsync()
    {
        await Application.StartWithQuickLoginAsync(ReleaseWithCron("1.0", workers: "on"), ReleaseWithCron("2.0", workers: "off"));
        await Active.SqlAsync(Psql.Include("cron.sql"));
        await Application.RestartAsync("1.0");
        await WaitForStartsAsync(1);
        await Active.WaitForRowAsync(LongJob);
    }

    /// <summary>Waits until the active version has run the job of a start so many times.</summary>
    protected Task WaitForStartsAsync(int count) => Wait.UntilSlowAsync(() => Task.FromResult(Starts(Active) >= count));

    /// <summary>Records how often 1.0 and 2.0 have run that job.</summary>
    protected void RecordStarts(string name) => Record(name, $"{Starts(Older)} {Starts(Newer)}");

    private static int Starts(Guest guest) => Runs(guest).Count(job => job == "start");
}
