using System.Text;

namespace VersionManager.ServerCases.Mysql;

/// <summary>Switches MySQL by logical copies and by replication, and disturbs both versions in between.</summary>
public sealed class MysqlDifferentialStory() : DifferentialStory("mysql")
{
    private const string Changes = "INSERT app.orders () VALUES ()";

    protected override string Query =>
        """
            USE app; SET information_schema_stats_expiry = 0, print_identified_with_as_hex = ON;
            TABLE orders; TABLE audit; TABLE ticks; SHOW CREATE TABLE orders; SHOW EVENTS; SHOW CREATE EVENT tick;
            SELECT @@gtid_executed, @@long_query_time, @@max_connections, @@innodb_ft_min_token_size;
            SHOW STATUS LIKE 'Caching_sha2_password_rsa_public_key'; SHOW CREATE USER 'o''@x'@'10.%'
            """;

    protected override async Task PlayAsync()
    {
        await StartWithDataAsync(MysqlClient.Oracle("1.0"));
        // A persisted variable needs the restart.
        await Old.CrashAsync();
        await Application.StartAsync(
            MysqlClient.Oracle("2.0", "net_read_timeout = 44", "long_query_time = 3", "net_retry_count = 5")
        );
        await CheckLimitsAsync();
        await CopyBesideUnloggedSessionAsync();
        await SwitchAsync("logical upgrade", "2.0", Changes);
        Record("released option", await New.SqlAsync("SELECT @@net_read_timeout"));
        Record("formerly persisted option", await New.SqlAsync("SELECT @@net_retry_count"));
        await CrashStaleVersionAsync();
        await BlockStaleVersionAsync();
        await RollBackBesideTransactionAsync();
        await ChangeRoleInCopyAsync();
        await UpgradeWithMyisamAsync();
        await FollowUnusualWritesAsync();
        await CorruptIndexAsync();
        Record("rebuilt", Readiness.Of(await Application.FollowAsync(rebuilds: true)));
        await RollBackAfterUnloggedWriteAsync();
    }

    private async Task CheckLimitsAsync()
    {
        await Old.SqlAsync(
            """
            USE app; SET GLOBAL binlog_transaction_dependency_tracking = WRITESET, GLOBAL net_read_timeout = 33;
            SET PERSIST net_retry_count = 6; CREATE TABLE widened (id int KEY); ALTER TABLE widened ADD n int;
            CREATE TABLE gone (n int); CREATE VIEW v AS TABLE gone; DROP TABLE gone; CREATE TABLE mysql.own (n int);
            CREATE TABLE t (a set('?', 'b') INVISIBLE, mood enum('no', x'F09F918D')); CREATE TABLE j SELECT JSON_ARRAY(NOW()) j
            """
        );
        Output check = (await Application.CheckAsync("2.0")).Require("check");
        Record("warnings", check.Text);
        await Old.SqlAsync(check.CommandIn("PersistedOverride", "run (.+ net_retry_count) before"));
        string rebuild = check.CommandIn("InstantColumnCrash", @"Run (.+), which.*app\.widened");
        await Old.SqlAsync(rebuild.Replace("name", "app.widened", StringComparison.Ordinal));
        await Old.SqlAsync(
            """
            USE app; CREATE PROCEDURE removed_statement() SHOW SLAVE STATUS;
            CREATE TRIGGER reserved_word AFTER DELETE ON t FOR EACH ROW DO (SELECT 1 qualify);
            CREATE EVENT outdated_event ON SCHEDULE EVERY 1 DAY DISABLE DO FLUSH HOSTS
            """
        );
        Application.Settings["MYSQL_COPY_METHOD"] = "logical";
        Record("refusals", ErrorOf(await Application.CheckAsync("2.0")));
        await Old.SqlAsync(
            "USE app; DROP VIEW v; DROP TABLE t, j, mysql.own; DROP PROCEDURE removed_statement; DROP EVENT outdated_event"
        );
    }

    private async Task CopyBesideUnloggedSessionAsync()
    {
        await using RunningCommand session = await Old.OpenSessionAsync("SET sql_log_bin = 0");
        Record("unlogged session", ErrorOf((await Application.BeginCutover("2.0").TryRunAsync("precopy"))[0]));
        await session.FinishAsync();
    }

    private async Task CrashStaleVersionAsync()
    {
        const string Persist = "SET PERSIST_ONLY super_read_only = OFF, event_scheduler = ON";
        Record("GTIDs before crash", await Old.SqlAsync($"{Persist}; SELECT @@gtid_executed"));
        await Old.CrashAsync();
        Record("write after crash", ErrorOf(await Old.TrySqlAsync("DELETE FROM app.audit")));
        await New.WaitForAsync("SELECT 1 FROM app.ticks WHERE server = '8.4' LIMIT 1");
        Record("state after crash", await Old.SqlAsync("SELECT @@gtid_executed; SELECT @@event_scheduler"));
    }

    private async Task BlockStaleVersionAsync()
    {
        await Application.FollowAsync();
        await using RunningCommand session = await Old.OpenSessionAsync("LOCK TABLES app.audit READ");
        await New.SqlAsync("INSERT app.audit VALUES (-2)");
        Record("blocked", (await Application.FollowUntilAsync(report => report.Stalled)).Message);
        await session.FinishAsync();
    }

    private async Task RollBackBesideTransactionAsync()
    {
        await Application.FollowUntilAsync();
        await using RunningCommand session = await New.OpenSessionAsync("BEGIN; INSERT app.audit VALUES (-1)");
        await SwitchAsync("rollback by replication", "1.0", Changes);
        Record("commit after switch", ErrorOf(await session.FinishAsync("COMMIT;")));
    }

    private async Task ChangeRoleInCopyAsync()
    {
        Cutover cutover = Application.BeginCutover("2.0");
        await cutover.RunAsync("precopy");
        await Old.SqlAsync("SET GLOBAL read_only = ON");
        await cutover.RunAsync("deactivate");
        Record("changed role", ErrorOf((await cutover.TryRunAsync("final"))[0]));
        await cutover.AbortAsync();
        Record("role after abort", await Old.SqlAsync("SELECT @@read_only; SET GLOBAL read_only = OFF"));
    }

    // Since its crash, 1.0 has the later start, and so the higher values of UUID_SHORT().
    private async Task UpgradeWithMyisamAsync()
    {
        await Old.SqlAsync(
            "CREATE TABLE app.m (id int KEY, f float DEFAULT 1.2345678) ENGINE MyISAM; INSERT app.m (id) VALUES (1)"
        );
        string before = (await Old.SqlAsync("SELECT UUID_SHORT()"))[0];
        Application.Settings["MYSQL_CONVERT_ENGINES"] = "yes";
        await SwitchAsync("upgrade by replication", "2.0", Changes);
        Record(
            "converted",
            await New.SqlAsync("SELECT engine, f = DEFAULT(f) FROM app.m, information_schema.tables WHERE table_name = 'm'")
        );
        Record("short UUID is higher", await New.SqlAsync($"SELECT UUID_SHORT() > {before}"));
    }

    private async Task FollowUnusualWritesAsync()
    {
        await New.SqlAsync(
            """
            CREATE EVENT app.late ON SCHEDULE AT '2037-01-01' DO SET @a = 1;
            XA START 'x'; INSERT app.orders () VALUES (); XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x';
            SET binlog_transaction_compression = ON; UPDATE app.orders SET note = REPEAT('compressed ', 99)
            """
        );
        await FollowToVerdictAsync();
        await CatchUpAsync();
        Record("unusual writes", await Application.FollowAsync());
        Record(
            "new event",
            await Old.SqlAsync("SELECT status FROM information_schema.events WHERE event_schema = 'app' AND event_name = 'late'")
        );
    }

    private async Task CorruptIndexAsync()
    {
        const int PageSize = 16384;
        await New.SqlAsync("CREATE TABLE app.t (id int KEY, s varchar(9), KEY (s)); INSERT app.t VALUES (1, 'entry-a')");
        await CatchUpAsync();
        await Old.StopAsync();
        string path = $"{Old.Node.StateFolder("1.0")}/app/t.ibd";
        byte[] bytes = await File.ReadAllBytesAsync(path);
        // The index is the table's second one. InnoDB accepts a page that has this constant for its checksums.
        int entry = Encoding.Latin1.GetString(bytes).LastIndexOf("entry-a", StringComparison.Ordinal);
        bytes[entry + 6]++;
        foreach (int checksum in (int[])[0, PageSize - 8])
            Convert.FromHexString("DEADBEEF").CopyTo(bytes, entry - entry % PageSize + checksum);
        await File.WriteAllBytesAsync(path, bytes);
        await Application.StartAsync(Old);
        Record("corrupt index", (await FollowToVerdictAsync()).Message);
    }

    private async Task RollBackAfterUnloggedWriteAsync()
    {
        await New.SqlAsync("SET @@SESSION.SQL_LOG_BIN= 0; INSERT app.audit VALUES (-7)");
        Record("unlogged write", (await Application.CheckAsync("1.0")).LastLine);
        await New.CrashAsync();
        await SwitchAsync("logical rollback", "1.0", Changes);
    }

    private async Task CatchUpAsync() =>
        await Old.WaitForAsync($"SELECT GTID_SUBSET('{(await New.SqlAsync("SELECT @@gtid_executed"))[0]}', @@gtid_executed)");
}
