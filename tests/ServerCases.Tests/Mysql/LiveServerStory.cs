using System.Diagnostics;
using System.Text.Json.Nodes;

namespace VersionManager.ServerCases.Mysql;

/// <summary>Brings the way back into conflict with the active version's disk, locks, restarts and restores.</summary>
public abstract class LiveServerStory(bool isMariadb) : FollowerStory(isMariadb)
{
    public const string Alter = "ALTER TABLE app.large ADD n int",
        Flush = "FLUSH TABLES app.large",
        Drop = "DROP DATABASE app";

    private const string Channels = "/*M! SHOW ALL SLAVES STATUS */ /*!80000 SHOW REPLICA STATUS */";
    private const string DumpThreads = "FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'";

    // A copy replaces this file with the rest of the follower's data.
    private string EarlierCopy => $"{Old.Node.StateFolder("1.0")}/earlier-copy";

    protected override async Task PlayAsync()
    {
        await UpgradeAsync(DumpAsBeforeImportAsync);
        await RefuseRollbackAsync();
        await FillDiskAsync();
        await FreezeAsync();
        await CrashAsync();
        await AlterInComparisonAsync();
        await FailRebuildsAsync();
        await InterruptRebuildsAsync();
        await DropAccountInCheckAsync();
        await RestoreAllDatabasesAsync();
    }

    private async Task DumpAsBeforeImportAsync()
    {
        string dump = $"{DumpCommand(Old)} --all-databases --hex-blob --skip-extended-insert --no-autocommit";
        await Old.RunAsync(["sh", "-c", $"{dump} | grep -av \"^INSERT.*'vmproxy'\" >/run/shared/all.sql"]);
        Old.Node.LeaveFree(20);
        Record("plan on a small disk", (await Application.CheckAsync("2.0")).Text);
        Old.Node.LeaveFree(AmpleMegabytes);
    }

    private async Task RefuseRollbackAsync()
    {
        await New.SqlAsync("CREATE DATABASE `it's`");
        Record("refusal", await Application.FollowUntilAsync(report => report.Message.Contains("refused") || report.Ready));
        await New.SqlAsync("DROP DATABASE `it's`");
    }

    // No hook runs while the disk fills, as if the daemon were down.
    private async Task FillDiskAsync()
    {
        var disk = new DriveInfo(New.Node.Folder);
        New.Node.LeaveFree((int)((disk.TotalSize - disk.AvailableFreeSpace) >> 20) * 2 / 5);
        Record("low disk", await FollowToVerdictAsync());
        Output write = new(0, "");
        await Wait.UntilAsync(async () =>
            (write = await New.TrySqlAsync(Fill("app.large", 1))).ExitCode != 0 || await Old.SqlAsync(Channels) is []
        );
        Record("write on a full disk", ErrorOf(write));
        New.Node.LeaveFree(20);
        Record("full disk", Readiness.Of(await Application.FollowAsync()));
        Record("channels on a full disk", await Old.SqlAsync(Channels));
        Record("rebuild on a full disk", ErrorOf(await Application.FollowAsync(rebuilds: true)));
        New.Node.LeaveFree(AmpleMegabytes);
        await New.SqlAsync("TRUNCATE app.large");
        Record("freed disk", await FollowToVerdictAsync());
    }

    // The writes exceed the sockets' buffers.
    private async Task FreezeAsync()
    {
        await WhileFrozenAsync(async () =>
        {
            await New.SqlAsync(Fill("app.large", 20));
            var watch = Stopwatch.StartNew();
            await New.StopAsync();
            Record("stop", watch.Elapsed);
            await Application.StartAsync(New);
            watch.Restart();
            Record("frozen", Readiness.Of(await Application.FollowAsync()));
            Record("frozen report", watch.Elapsed);
        });
        await Application.FollowUntilAsync();
        await WhileFrozenAsync(async () =>
        {
            await New.SqlAsync(Fill("app.large", 20));
            await New.WaitForAsync($"SELECT COUNT(*) = 0 {DumpThreads}");
            Record("dump threads", await New.SqlAsync($"SELECT id {DumpThreads}"));
        });
    }

    private async Task CrashAsync()
    {
        await Application.FollowUntilAsync();
        await Application.StartAsync(New);
        await New.SqlAsync("UPDATE app.t SET n = 2");
        Record("crashed", await FollowToVerdictAsync());
    }

    // This query stands for the comparison of a large table without a key.
    private async Task AlterInComparisonAsync()
    {
        string login = await File.ReadAllTextAsync(New.PathOf("/var/lib/mysql/.vmproxy/login"));
        await using RunningCommand reader = New.Start(
            [
                $"{New.Release.Environment["MYSQL_BIN"]}/mysql",
                .. "--no-defaults -uvmproxy --socket=/tmp/mysql.sock -e".Split(' '),
                "SELECT SLEEP(600) FROM app.t",
            ],
            new Dictionary<string, string> { ["MYSQL_PWD"] = (string)JsonNode.Parse(login)!["password"]! }
        );
        await New.WaitForAsync("SELECT 1 FROM information_schema.processlist WHERE state = 'User sleep'");
        Record("DDL in comparison", await TryDdlAsync("ALTER TABLE app.t COMMENT 'altered'"));
    }

    private async Task FailRebuildsAsync()
    {
        await File.WriteAllTextAsync(EarlierCopy, "");
        await using (RunningCommand hook = await StartRebuildAsync(rate: 8))
        {
            await New.SqlAsync("SET sql_log_bin = 0; UPDATE app.t SET n = 3");
            Record("different", ErrorOf(await hook.FinishAsync()));
        }
        Record("after the difference", await DescribeFollowerAsync());
        await using (RunningCommand hook = await StartRebuildAsync(rate: 8))
            await Wait.UntilAsync(() => hook.HasExited || hook.Text.Contains("Comparing"));
        await Application.SetRoleAsync(Old, isActive: true);
        Record("after the activation", await DescribeFollowerAsync());
        await Application.SetRoleAsync(Old, isActive: false);
        Record("reverted", Readiness.Of(await Application.FollowAsync()));
        (await Application.FollowAsync(rebuilds: true)).Require("rebuild");
        await Application.SetRoleAsync(Old, isActive: true);
        Record("after a good rebuild", await DescribeFollowerAsync());
        await Application.SetRoleAsync(Old, isActive: false);
    }

    private async Task<string> DescribeFollowerAsync() =>
        $"{(File.Exists(EarlierCopy) ? "earlier" : "new")} copy, n = {(await Old.SqlAsync("SELECT n FROM app.t"))[0]}";

    private async Task InterruptRebuildsAsync()
    {
        await using (RunningCommand hook = await StartRebuildAsync(rate: 1))
        {
            Record("dump", await New.RunAsync(["sh", "-c", $"{DumpCommand(New)} --routines --events --no-data app"]));
            New.Node.LeaveFree(20);
            Record("rebuild fills the disk", ErrorOf(await hook.FinishAsync()));
            New.Node.LeaveFree(AmpleMegabytes);
        }
        foreach (string statement in (string[])[Alter, Flush, Drop])
        {
            await using RunningCommand hook = await StartRebuildAsync(rate: 1);
            Record(statement, await TryDdlAsync(statement));
            Record($"rebuild in {statement}", ErrorOf(await hook.FinishAsync()));
        }
    }

    private async Task<string> TryDdlAsync(string statement) =>
        ErrorOf(await New.TrySqlAsync($"SET lock_wait_timeout = 5; {statement}"));

    // The lock stops the check between its first logins and its later ones.
    private async Task DropAccountInCheckAsync()
    {
        await FollowToVerdictAsync();
        Task<Output> check;
        await using (await New.OpenSessionAsync("LOCK TABLES mysql.plugin WRITE"))
        {
            check = Application.CheckAsync("1.0");
            await New.WaitForAsync("SELECT 1 FROM information_schema.processlist WHERE state LIKE 'Waiting for table%' LIMIT 1");
            await New.SqlAsync("DROP USER vmproxy@localhost, vmproxy@'127.0.0.1', vmproxy@'169.254.77.1'");
            await Old.WaitForAsync("SELECT COUNT(*) = 0 FROM mysql.user WHERE user = 'vmproxy'");
        }
        Record("account dropped in the check", ErrorOf(await check));
    }

    private async Task RestoreAllDatabasesAsync()
    {
        await FollowToVerdictAsync();
        await New.SqlAsync("source /run/shared/all.sql\nFLUSH PRIVILEGES");
        await New.SqlAsync("INSERT app.t VALUES (2, 2)");
        await Application.SwitchAsync("1.0");
        Record("restored", await Old.SqlAsync("SELECT n FROM app.t ORDER BY id"));
    }
}

public sealed class MariadbLiveServerStory() : LiveServerStory(isMariadb: true);

public sealed class MysqlLiveServerStory() : LiveServerStory(isMariadb: false);
