namespace VersionManager.ServerCases.Mysql;

/// <summary>What the follow hook and the rollback's check say at one step.</summary>
public sealed record WeekStatus(string Step, Readiness Report, Output Check)
{
    public bool IsQuick =>
        Check.ExitCode == 0 && Check.LastLine.Contains("catches up by replication") && !Check.LastLine.Contains("not quick");

    public override string ToString() => $"{Step}: {Report}; the check says: {Check.LastLine}";
}

/// <summary>Ordinary weeks, with an incident on each day. Seeds share their days in batches, and one rollback.</summary>
public abstract class WeekStory(bool isMariadb) : FollowerStory(isMariadb)
{
    private const int BatchSize = 25;

    private readonly List<WeekStatus> _statuses = [];
    private readonly List<(string Step, string Control, string Live)> _results = [];

    protected override async Task PlayAsync()
    {
        await using var unswitched = new Application();
        Guest control = await unswitched.StartAsync(ReleaseOf("2.0"));
        await UpgradeAsync(() => Old.SqlAsync(Fill("app.large", 24)));
        OrdinaryWeek[] weeks = [];
        foreach (int[] seeds in SeedRange.Of(2).Chunk(BatchSize))
        {
            string drop = string.Concat(weeks.Select(week => $"DROP DATABASE {week.Name};"));
            weeks = [.. seeds.Select(seed => new OrdinaryWeek(seed))];
            await RunOnBothAsync(control, "setup", drop + string.Concat(weeks.Select(week => week.Setup)));
            for (int day = 0; day < OrdinaryWeek.Days; day++)
                await LiveDayAsync(control, weeks, day);
        }
        Record("statuses", _statuses);
        Record("results", _results);
        string read = string.Concat(weeks.Select(week => week.Read));
        await Application.SwitchAsync("1.0");
        Record("control's rows", await control.SqlAsync(read));
        Record("rows", await Old.SqlAsync(read));
    }

    private async Task LiveDayAsync(Guest control, OrdinaryWeek[] weeks, int day)
    {
        Incident incident = weeks[0].IncidentOn(day);
        string step = $"{weeks[0].Name}, day {day}, {incident}";
        Task WorkAsync() => RunOnBothAsync(control, step, string.Concat(weeks.Select(week => week.Play(day) + week.Read)));
        async Task WorkAndAskAsync()
        {
            await WorkAsync();
            await AskAsync(step);
        }
        await (
            incident switch
            {
                Incident.FullDisk => OnFullDiskAsync(WorkAndAskAsync),
                Incident.FrozenFollower => WhileFrozenAsync(WorkAndAskAsync),
                Incident.BusyFollower => WhileBusyAsync(WorkAndAskAsync),
                Incident.Restart => AfterAsync(Application.RestartAsync("2.0"), WorkAndAskAsync),
                Incident.Crash => AfterAsync(Application.StartAsync(day % 2 == 0 ? New : Old), WorkAndAskAsync),
                Incident.Rebuild => InRebuildAsync(step, WorkAsync),
                _ => DumpAndRestoreAsync(control, step, weeks, WorkAndAskAsync),
            }
        );
        await Application.FollowUntilAsync(report => report.Ready || report.NeedsRebuild);
        await AskAsync($"after {step}");
    }

    private static async Task AfterAsync(Task incident, Func<Task> work)
    {
        await incident;
        await work();
    }

    private async Task OnFullDiskAsync(Func<Task> work)
    {
        New.Node.LeaveFree(40);
        await work();
        New.Node.LeaveFree(AmpleMegabytes);
    }

    private async Task WhileBusyAsync(Func<Task> work)
    {
        await using RunningCommand reader = await Old.OpenSessionAsync("LOCK TABLES app.t READ");
        await New.SqlAsync("UPDATE app.t SET n = n + 1");
        await Application.RestartAsync("2.0");
        await work();
    }

    // The first rebuild gives way to the migration, and the second one completes.
    private async Task InRebuildAsync(string step, Func<Task> work)
    {
        await using (RunningCommand hook = await StartRebuildAsync(rate: 1))
        {
            Output migration = await New.TrySqlAsync("SET lock_wait_timeout = 5; ALTER TABLE app.large COMMENT 'migrated'");
            _results.Add((step, "", migration.Text));
            await work();
            await hook.FinishAsync();
        }
        await AskAsync(step);
        (await Application.FollowAsync(rebuilds: true)).Require(step);
    }

    private async Task DumpAndRestoreAsync(Guest control, string step, OrdinaryWeek[] weeks, Func<Task> work)
    {
        string command =
            $"{DumpCommand(New)} --routines --events --databases {string.Join(' ', weeks.Select(week => week.Name))}";
        string[] dump = await New.RunAsync(command.Split(' '));
        _results.Add((step, "", string.Concat(dump.Where(line => line.Contains("vmproxy")))));
        await RunOnBothAsync(control, step, string.Join('\n', dump));
        await work();
    }

    // A client that queues behind a copy gets a timeout.
    private async Task RunOnBothAsync(Guest control, string step, string script)
    {
        script = $"SET lock_wait_timeout = 5;\n{script}";
        Output[] outputs = await Task.WhenAll(control.TrySqlAsync(script), New.TrySqlAsync(script));
        outputs[0].Require($"The control in {step}");
        _results.Add((step, outputs[0].Text, outputs[1].Text));
    }

    private async Task AskAsync(string step)
    {
        var status = new WeekStatus(step, Readiness.Of(await Application.FollowAsync()), await Application.CheckAsync("1.0"));
        // The follower may have caught up between the two.
        if (status is { IsQuick: true, Report.Ready: false })
            status = status with { Report = Readiness.Of(await Application.FollowAsync()) };
        _statuses.Add(status);
    }
}

public sealed class MariadbWeekStory() : WeekStory(isMariadb: true);

public sealed class MysqlWeekStory() : WeekStory(isMariadb: false);
