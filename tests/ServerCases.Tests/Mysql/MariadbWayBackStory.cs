namespace VersionManager.ServerCases.Mysql;

/// <summary>Goes from MariaDB 10.11 to 11.8, loses and rebuilds the follower, rolls back, and tries to upgrade again.</summary>
public sealed class MariadbWayBackStory : MysqlStory
{
    private const string Read = "SELECT * FROM definers.user2, definers.role2, app.sessions; SELECT COUNT(*) FROM app.large";
    private const string Build = "/var/lib/mysql/.vmproxy/build";

    // In the private server of a copy, only a failure can show that the function has run.
    private const string InvokerViews = """
        CREATE USER app; GRANT ALL ON app.* TO app;
        DELIMITER //
        CREATE DEFINER = app FUNCTION app.g() RETURNS int DETERMINISTIC SQL SECURITY INVOKER BEGIN
            IF CURRENT_USER() LIKE 'vmproxy@%' THEN
                SET GLOBAL max_connections = 77;
                IF @@skip_networking THEN KILL CONNECTION_ID(); END IF;
            END IF;
            RETURN 1;
        END//
        CREATE DEFINER = app SQL SECURITY INVOKER VIEW app.invoked AS SELECT ROUND(1.5, app.g()) x//
        CREATE DEFINER = app VIEW app.defined AS SELECT ROUND(1.5, app.g()) x//
        """;

    protected override async Task PlayAsync()
    {
        await Application.StartInOrderAsync(MysqlClient.Mariadb("1.0"), MysqlClient.NewerMariadb("2.0"));
        await Old.SqlAsync(
            $"""
            CREATE DATABASE definers; USE definers;
            {await File.ReadAllTextAsync(Checkout.OwnPath("cases/mysql/definers/setup.sql"))}
            CREATE DATABASE app; USE app; CREATE TABLE t (id int KEY, vector int); CREATE VIEW quoted AS SELECT vector FROM t;
            CREATE TABLE sessions (id int KEY) ENGINE MEMORY SELECT 5 id; CREATE TABLE large (id int KEY, b blob)
            """
        );
        await Old.SqlAsync(InvokerViews);
        await CheckWayBackAsync();
        Record("upgrade", (await Application.SwitchAsync("2.0"))["check"].Text);
        await FollowToVerdictAsync();
        Record("ran on the source", await Old.SqlAsync("SELECT @@max_connections = 77"));
        Record("ran on the target", await New.SqlAsync("SELECT @@max_connections = 77"));
        Record("rebuild without consent", ErrorOf(await Application.FollowAsync(rebuilds: true)));
        Record("ran in the rebuild", await New.SqlAsync("SELECT @@max_connections = 77"));
        Application.Settings["ACCEPT_FINDINGS"] = "CodeRunsAsSuperuser:app";
        await FollowBehindAsync();
        await EndReplicationAsync();
        await KillRebuildAsync();
        Record("rebuilt", Readiness.Of(await Application.FollowAsync(rebuilds: true)));
        await New.SqlAsync("INSERT app.large VALUES (0, '')");
        Record("rollback", (await Application.SwitchAsync("1.0"))["check"].LastLine);
        Record("rows", await Old.SqlAsync(Read));
        await UpgradeWithReservedWordAsync();
    }

    private async Task CheckWayBackAsync()
    {
        await Old.SqlAsync(
            """
            CREATE USER gone; GRANT ALL ON app.* TO gone; CREATE DEFINER = gone FUNCTION app.f() RETURNS int RETURN 1;
            CREATE VIEW app.orphan AS SELECT app.f(); DROP USER gone
            """
        );
        Record("warnings", (await Application.CheckAsync("2.0")).Require("check").Text);
        await Old.SqlAsync("DROP VIEW app.orphan");
    }

    private async Task FollowBehindAsync()
    {
        await New.RunAsync(["rm", "/var/lib/mysql/.vmproxy/memory-filled"]);
        await using RunningCommand reader = await Old.OpenSessionAsync("LOCK TABLES app.t READ");
        await New.SqlAsync("INSERT app.t VALUES (1, 1)");
        Record("behind", (await Application.FollowAsync()).Text);
    }

    private async Task EndReplicationAsync()
    {
        await New.SqlAsync("DELIMITER //\nCREATE PROCEDURE app.newer() BEGIN DECLARE v vector(3); END//");
        Record("ended", await Application.FollowUntilAsync(report => report.Stalled));
        Record("refused rollback", ErrorOf(await Application.CheckAsync("1.0")));
        Record("refused rebuild", ErrorOf(await Application.FollowAsync(rebuilds: true)));
        await New.SqlAsync("DROP PROCEDURE app.newer");
    }

    // At this rate, the copy would take a minute.
    private async Task KillRebuildAsync()
    {
        await New.SqlAsync("USE app; INSERT large SELECT seq, REPEAT('x', 60000) FROM seq_1_to_1000");
        Cutover rebuild = Application.BeginCutover("1.0");
        rebuild.Variables["VM_REBUILD"] = rebuild.Variables["MYSQL_COPY_RATE_MB"] = "1";
        await using (RunningCommand hook = rebuild.Start("follow"))
        {
            const string Reader = "SELECT 1 FROM information_schema.processlist WHERE info LIKE 'SELECT CAST%`large`'";
            await Wait.UntilSlowAsync(async () => hook.HasExited || await New.SqlAsync(Reader) is not []);
            Record("check in rebuild", (await Application.CheckAsync("1.0")).LastLine);
            Assert.False(hook.HasExited, hook.Text);
        }
        Record("DDL after kill", ErrorOf(await New.TrySqlAsync("SET lock_wait_timeout = 20; TRUNCATE app.large")));
        await Wait.UntilAsync(() => !Directory.Exists(Old.PathOf(Build)));
        Record("rows after kill", await Old.SqlAsync(Read));
    }

    private async Task UpgradeWithReservedWordAsync()
    {
        const string Programs = """
            USE app; CREATE PROCEDURE p() SELECT vector FROM t;
            CREATE TRIGGER tr AFTER INSERT ON large FOR EACH ROW UPDATE t SET vector = 1;
            CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO UPDATE t SET vector = 1
            """;
        Cutover cutover = Application.BeginCutover("2.0");
        await cutover.RunAsync("check");
        await Old.SqlAsync(Programs);
        Record("after the check", ErrorOf((await cutover.TryRunAsync("precopy"))[0]));
        await cutover.AbortAsync();
        Record("before the check", ErrorOf(await Application.CheckAsync("2.0")));
        await Old.SqlAsync("USE app; DROP PROCEDURE p; DROP TRIGGER tr; DROP EVENT e");

        cutover = Application.BeginCutover("2.0");
        await cutover.RunAsync("check", "precopy");
        await Old.SqlAsync(Programs);
        Record("after the copy", ErrorOf((await cutover.TryRunAsync("check"))[0]));
    }
}
