namespace VersionManager.ServerCases.Mysql;

/// <summary>What replication runs or needs in a copy does not reach the server that has the clients.</summary>
public sealed class MariadbApplierTests(MariadbApplierStory story) : IClassFixture<MariadbApplierStory>
{
    [Fact]
    public void Pause_AfterAViewHasRunAFunctionInTheCopy_Fails() =>
        Assert.Matches("a view's function.*The next switch copies everything", story["view during the copy"]);

    [Fact]
    public void Switch_AfterThatFailure_ReplacesTheCopy() => Assert.Contains("will be copied", story["next switch"]);

    [Fact]
    public void Follow_PlainViewAfterTheOldVersionRanEvents_IsReady() =>
        Assert.True(story.Get<Readiness>("plain view").Ready, story.Get<Readiness>("plain view").Message);

    [Fact]
    public void Rollback_ToAVersionThatWasStopped_OnlyCatchesUp() => Assert.Contains("catches up", story["rollback"]);

    // An export writes the variables that differ into an option file.
    [Fact]
    public void Rollback_ToAVersionThatWasStopped_LeavesItsVariables() => Assert.Equal(story["variables"], story["afterwards"]);

    [Fact]
    public void Follow_GrantThatRunsAViewsFunction_NeedsARebuild()
    {
        Readiness report = story.Get<Readiness>("grant");

        Assert.True(report.NeedsRebuild);
        Assert.Contains("a view's function", report.Message);
    }

    [Fact]
    public void Activation_BeforeMemoryTablesAreFilled_MakesTheApplierStrictAgain() =>
        Assert.Equal(("IDEMPOTENT", "STRICT"), (story["mode of the follower"], story["mode afterwards"]));
}

public sealed class MariadbApplierStory : MysqlStory
{
    private const string Variables = """
        SELECT variable_name, variable_value FROM information_schema.global_variables
        WHERE variable_name NOT RLIKE '^gtid_.*_(pos|state)$|^skip_slave_start$' ORDER BY 1
        """;

    protected override async Task PlayAsync()
    {
        await Application.StartInOrderAsync(MysqlClient.Mariadb("1.0"), MysqlClient.NewerMariadb("2.0"));
        Record("variables", await Old.SqlAsync(Variables));
        await Old.SqlAsync(
            """
            CREATE DATABASE app; USE app; CREATE TABLE t (id int KEY); CREATE USER app; GRANT ALL ON app.* TO app;
            CREATE DEFINER = app FUNCTION f() RETURNS int DETERMINISTIC SQL SECURITY INVOKER RETURN 1
            """
        );
        await CreateViewDuringTheCopyAsync();
        await RunEventAsync();
        Record("next switch", (await Application.SwitchAsync("2.0"))["check"].Text);
        await New.SqlAsync("CREATE VIEW app.plain AS SELECT id FROM app.t");
        Record("plain view", await FollowToVerdictAsync());

        await Old.StopAsync();
        await New.SqlAsync("INSERT app.t VALUES (1); SET GLOBAL event_scheduler = OFF");
        await Application.StartAsync(Old);
        Record("rollback", (await Application.SwitchAsync("1.0"))["check"].Text);
        Record("afterwards", await Old.SqlAsync(Variables));

        await Application.SwitchAsync("2.0");
        await FollowToVerdictAsync();
        await New.SqlAsync("GRANT SELECT (x) ON app.rounded TO app");
        Record("grant", await Application.FollowUntilAsync(report => report.Stalled));
        await ActivateBeforeMemoryTablesAreFilledAsync();
    }

    private async Task CreateViewDuringTheCopyAsync()
    {
        Cutover cutover = Application.BeginCutover("2.0");
        await cutover.RunAsync("check", "precopy");
        await Old.SqlAsync("CREATE DEFINER = app SQL SECURITY INVOKER VIEW app.rounded AS SELECT ROUND(1.5, app.f()) x");
        await cutover.RunAsync("pause", "deactivate", "final");
        Record("view during the copy", ErrorOf((await cutover.TryRunAsync("verify"))[0]));
        await cutover.AbortAsync();
    }

    // The server counts events under the account that has started the scheduler, which after an abort is the recipe's.
    private async Task RunEventAsync()
    {
        await Old.SqlAsync("SET GLOBAL event_scheduler = ON");
        Cutover cutover = Application.BeginCutover("2.0");
        await cutover.RunAsync("pause", "deactivate");
        await cutover.AbortAsync();
        await Old.SqlAsync("CREATE EVENT app.e ON SCHEDULE AT NOW() + INTERVAL 1 SECOND DO INSERT app.t VALUES (0)");
        await Old.WaitForAsync("SELECT COUNT(*) = 1 AND NOT EXISTS (SELECT 1 FROM mysql.event) FROM app.t");
    }

    private async Task ActivateBeforeMemoryTablesAreFilledAsync()
    {
        await New.SqlAsync("CREATE TABLE app.sessions (id int KEY) ENGINE MEMORY");
        await Old.WaitForAsync("SELECT COUNT(*) FROM information_schema.tables WHERE table_name = 'sessions'");
        await New.RunAsync(["rm", "/var/lib/mysql/.vmproxy/memory-filled"]);
        await using (RunningCommand reader = await Old.OpenSessionAsync("LOCK TABLES app.t READ"))
        {
            await New.SqlAsync("INSERT app.t VALUES (2)");
            await Application.FollowAsync();
        }
        Record("mode of the follower", await Old.SqlAsync("SELECT @@slave_exec_mode"));
        Cutover cutover = Application.BeginCutover("1.0");
        await cutover.RunAsync("pause", "deactivate");
        await cutover.CommitAsync();
        Record("mode afterwards", await Old.SqlAsync("SELECT @@slave_exec_mode"));
    }
}
