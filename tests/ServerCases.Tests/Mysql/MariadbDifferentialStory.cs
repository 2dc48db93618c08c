namespace VersionManager.ServerCases.Mysql;

/// <summary>Switches Debian's MariaDB in every way while a client writes, and disturbs the stale version in between.</summary>
public sealed class MariadbDifferentialStory() : DifferentialStory("mariadb")
{
    private static readonly string[] Tables = ["orders", "audit", "tokens", "tickets", "search", "notes", "sessions"];

    protected override string Query =>
        $"""
            USE app; {string.Concat(Tables.Select(table => $"SELECT * FROM {table} ORDER BY 1; SHOW CREATE TABLE {table};"))}
            SELECT * FROM cached; SELECT * FROM numbers; SELECT f + 0e0 FROM orders WHERE id = 1;
            SELECT *, row_start, row_end FROM prices FOR SYSTEM_TIME ALL; SELECT @@max_connections
            """;

    protected override async Task PlayAsync()
    {
        await StartWithDataAsync(MysqlClient.Mariadb("1.0"));
        await Application.StartAsync(MysqlClient.Mariadb("2.0"));
        await SwitchUnderLoadAsync("backup", "2.0");
        await CrashStaleVersionAsync();
        await ReplicateManyTransactionsAsync();
        await ActivateWithStoppedApplierAsync();
        await SwitchUnderLoadAsync("replication", "1.0");
        await LoseWriteAsync();
        await SwitchUnderLoadAsync("lost write", "2.0");
        await PlantDifferencesAsync();
        await SwitchUnderLoadAsync("logical", "1.0");
        await LetEventFallDueAsync();
    }

    private async Task SwitchUnderLoadAsync(string name, string to)
    {
        await using RunningCommand writer = await Application.Active.OpenSessionAsync(running: "CALL app.work()");
        await SwitchAsync(name, to, "UPDATE app.prices SET n = n + 1");
        Record($"writer in {name}", ErrorOf(await writer.FinishAsync()));
    }

    private async Task CrashStaleVersionAsync()
    {
        await Old.CrashAsync();
        Record("readiness after crash", await FollowToVerdictAsync());
        Record("write after crash", ErrorOf(await Old.TrySqlAsync("DELETE FROM app.audit")));
        Record("memory rows", await Old.SqlAsync("SELECT COUNT(*) FROM app.sessions"));
    }

    private async Task ReplicateManyTransactionsAsync()
    {
        await New.SqlAsync(string.Concat(Enumerable.Repeat("UPDATE app.notes SET n = n + 1 WHERE id = 1;", 1100)));
        await Application.FollowUntilAsync(report => report.Stalled || report is { Ready: true, LagBytes: 0 });
        Record("positions", await Old.SqlAsync("SELECT COUNT(*) FROM mysql.gtid_slave_pos"));
        Record("guards", await Old.SqlAsync("SELECT @@tx_read_only, @@strict_password_validation"));
    }

    // A follow hook that dies while it prunes the positions leaves this state.
    private async Task ActivateWithStoppedApplierAsync()
    {
        await Old.SqlAsync("STOP SLAVE 'vmproxy' SQL_THREAD");
        string position = (await New.SqlAsync("INSERT app.audit VALUES (-4); SELECT @@gtid_binlog_pos"))[0];
        await Wait.UntilSlowAsync(async () => (await Old.SqlAsync("SHOW ALL SLAVES STATUS"))[0].Split('\t').Contains(position));
        await Application.SetRoleAsync(Old, isActive: true);
        Record("received row", await Old.SqlAsync("SELECT COUNT(*) FROM app.audit WHERE id = -4"));
        await Application.SetRoleAsync(Old, isActive: false);
        await FollowToVerdictAsync();
    }

    // The active version then uses the lost write's sequence number for another one.
    private async Task LoseWriteAsync()
    {
        await Application.SetRoleAsync(New, isActive: true);
        await New.SqlAsync("INSERT app.audit VALUES (-5)");
        await Application.SetRoleAsync(New, isActive: false);
        await Old.SqlAsync("INSERT app.audit VALUES (-6); INSERT app.audit VALUES (-7)");
    }

    private async Task PlantDifferencesAsync()
    {
        Record("readiness before planting", await FollowToVerdictAsync());
        await Old.SqlAsync(
            """
            SET tx_read_only = 0; SET sql_log_bin = 0; USE app;
            UPDATE search SET words = 'x' WHERE page = 70; DELETE FROM notes WHERE id = 7; INSERT sessions VALUES (99, 0);
            DELETE HISTORY FROM prices; UPDATE orders SET f = 1.2345679 WHERE id = 1;
            ALTER TABLE tokens ALTER token SET DEFAULT 'a'
            """
        );
        await FollowToVerdictAsync();
        // On a busy machine, one run in the background does not reach every table.
        Record("planted", Readiness.Of(await Application.FollowAsync(comparesEverything: true)));
    }

    private async Task LetEventFallDueAsync()
    {
        await Old.SqlAsync("SET GLOBAL event_scheduler = ON");
        await Application.SetRoleAsync(Old, isActive: false);
        await Old.SqlAsync(
            """
            SET tx_read_only = 0;
            CREATE EVENT app.due ON SCHEDULE AT NOW() + INTERVAL 1 SECOND DO INSERT app.audit SELECT SLEEP(1) - 9; DO SLEEP(1)
            """
        );
        await Application.SetRoleAsync(Old, isActive: true);
        await Old.WaitForAsync("SELECT COUNT(*) > 0 FROM app.audit WHERE id = -9");
        Record("event rows", await Old.SqlAsync("SELECT COUNT(*) FROM app.audit WHERE id = -9"));
    }
}
