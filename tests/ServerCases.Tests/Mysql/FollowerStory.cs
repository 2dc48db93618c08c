namespace VersionManager.ServerCases.Mysql;

/// <summary>A story in which 1.0 follows 2.0, and gets into trouble. The table app.large makes a rebuild last.</summary>
public abstract class FollowerStory(bool isMariadb) : MysqlStory
{
    protected const int AmpleMegabytes = 3000;

    protected Release ReleaseOf(string version)
    {
        // With this timeout, a server does not itself give up on a frozen reader.
        string[] options = ["net_write_timeout = 3600", "character_set_server = utf8mb4"];
        if (!isMariadb)
            return MysqlClient.Oracle(version, options);
        options = [.. options, "collation_server = utf8mb4_general_ci"];
        return version == "1.0" ? MysqlClient.Mariadb(version, options) : MysqlClient.NewerMariadb(version, options);
    }

    /// <summary>The start of a command line for a dump of the guest's server.</summary>
    protected string DumpCommand(Guest guest) =>
        $"{guest.Release.Environment["MYSQL_BIN"]}/mysqldump --no-defaults -uroot --socket=/tmp/mysql.sock --single-transaction"
        + (isMariadb ? "" : " --set-gtid-purged=OFF");

    protected static string Fill(string table, int megabytes) =>
        string.Concat(Enumerable.Repeat($"INSERT {table} (b) VALUES (REPEAT('x', 1 << 20));", megabytes));

    protected async Task UpgradeAsync(Func<Task>? before = null)
    {
        await Application.StartInOrderAsync(ReleaseOf("1.0"), ReleaseOf("2.0"));
        await Old.SqlAsync(
            """
            CREATE DATABASE app; USE app; CREATE TABLE t (id int KEY, n int); INSERT t VALUES (1, 1);
            CREATE TABLE large (id int AUTO_INCREMENT KEY, b longblob)
            """
        );
        await (before?.Invoke() ?? Task.CompletedTask);
        await Application.SwitchAsync("2.0");
        await FollowToVerdictAsync();
    }

    /// <summary>Returns the hook once it reads the table named large, at that many megabytes per second.</summary>
    protected async Task<RunningCommand> StartRebuildAsync(int rate)
    {
        const string Reader = "SELECT id FROM information_schema.processlist WHERE info LIKE 'SELECT CAST%`large`'";
        Cutover rebuild = Application.BeginCutover("1.0");
        (rebuild.Variables["VM_REBUILD"], rebuild.Variables["MYSQL_COPY_RATE_MB"]) = ("1", $"{rate}");
        RunningCommand hook = rebuild.Start("follow");
        await Wait.UntilSlowAsync(async () => hook.HasExited || await New.SqlAsync(Reader) is not []);
        Assert.False(hook.HasExited, hook.Text);
        return hook;
    }

    protected async Task WhileFrozenAsync(Func<Task> action)
    {
        using IDisposable frozen = Old.Freeze();
        await action();
    }
}
