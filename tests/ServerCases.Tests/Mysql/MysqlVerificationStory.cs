namespace VersionManager.ServerCases.Mysql;

/// <summary>
/// Clones MySQL and compares the versions under load, and then plants differences. VM_SEED is the first seed, and VM_SEED_COUNT
/// the number of seeds. Up to 25 share a switch, each with a table of its own. Both servers require TLS.
/// </summary>
public sealed class MysqlVerificationStory : MysqlStory
{
    private const int SeedsPerSwitch = 25;
    private const string Exact = "SELECT e, j, JSON_TYPE(j->'$[0]') FROM app.exact";
    private const string Donors = "SELECT id FROM information_schema.processlist WHERE command = 'clone'";
    private const string FloatDefault =
        "BEGIN; INSERT busy.parents () VALUES (); SELECT rate + 0e0 FROM busy.parents WHERE name IS NULL; ROLLBACK";

    public static int[] Seeds { get; } = SeedRange.Of(5);

    public static int BatchOf(int seed) => (seed - 1) / SeedsPerSwitch;

    protected override async Task PlayAsync()
    {
        await Application.StartAsync(
            MysqlClient.Oracle("1.0", "require_secure_transport"),
            MysqlClient.Oracle("2.0", "require_secure_transport")
        );
        await Old.LoadAsync("mysql-verification.sql");
        await KillCloneAsync();
        await CloneUnderLoadAsync();
        await CompareUnderLoadAsync();
        foreach (IGrouping<int, int> batch in Seeds.GroupBy(BatchOf))
            await RepairAsync(batch.Key, [.. batch.Select(Planting.Of)]);
    }

    // The target takes the source's transaction for applied, as after a fault of replication.
    private static async Task SkipAsync(Guest source, Guest target, string statements)
    {
        string begin = $"SET gtid_next = '{Guid.NewGuid()}:1'; BEGIN;";
        await RunUnfencedAsync(target, $"{begin} COMMIT; SET gtid_next = AUTOMATIC;");
        await source.SqlAsync($"{begin} {statements} COMMIT");
    }

    private static Task<string[]> RunUnfencedAsync(Guest target, string statements) =>
        target.SqlAsync($"SET GLOBAL super_read_only = OFF; {statements} SET GLOBAL super_read_only = ON");

    private async Task KillCloneAsync()
    {
        Cutover cutover = Application.BeginCutover("2.0");
        cutover.Variables["MYSQL_COPY_RATE_MB"] = "1";
        await using (RunningCommand hook = cutover.Start("precopy"))
        {
            await Wait.UntilSlowAsync(async () => hook.HasExited || await Old.SqlAsync(Donors) is not []);
            Assert.False(hook.HasExited, hook.Text);
            await Old.SqlAsync("CREATE TABLE app.places (p point NOT NULL SRID 0, SPATIAL KEY (p))");
            Record("donors after DDL", await Old.SqlAsync(Donors));
        }
        // By itself, the source would wait five minutes for the recipient.
        await Wait.UntilAsync(async () => await Old.SqlAsync($"DO SLEEP(0.2); {Donors}") is []);
        Record("donors after kill", await Old.SqlAsync(Donors));
    }

    private async Task CloneUnderLoadAsync()
    {
        await using RunningCommand writer = await Old.OpenSessionAsync(running: "CALL busy.run()");
        Record("clone", await Application.SwitchAsync("2.0"));
        Record("exact in 8.0", await Old.SqlAsync(Exact));
        Record("exact in 8.4", await New.SqlAsync(Exact));
        Record("default after clone", await New.SqlAsync(FloatDefault));
        await New.SqlAsync("DROP VIEW app.broken, app.orphan; DROP TABLE app.exact");
    }

    private async Task CompareUnderLoadAsync()
    {
        await using RunningCommand writer = await New.OpenSessionAsync("SELECT CONNECTION_ID()", "CALL busy.run()");
        List<Verification> comparisons = [];
        foreach (int _ in Seeds)
        {
            await New.WaitForAsync($"SELECT SUM(n) > {(await New.SqlAsync("SELECT SUM(n) FROM busy.hot"))[0]} FROM busy.hot");
            comparisons.Add(await CompareEverythingAsync());
        }
        Record("comparisons", comparisons);
        await New.SqlAsync($"KILL {writer.Text.Split('\n')[0]}");
        await writer.FinishAsync();
    }

    // The batch's number chooses the direction, the moment and the kind of fault.
    private async Task RepairAsync(int batch, Planting[] plantings)
    {
        (string from, string to) = batch % 2 == 0 ? ("2.0", "1.0") : ("1.0", "2.0");
        (bool isAfterPrecopy, bool isSkipped) = ((batch & 2) != 0, (batch & 4) != 0);
        if (Application.ActiveVersion != from)
            await Application.SwitchAsync(from);
        (Guest source, Guest target) = (Application[from], Application[to]);
        await source.SqlAsync(
            $"DROP SCHEMA IF EXISTS plant; CREATE SCHEMA plant; {string.Concat(plantings.Select(one => one.Create))}"
        );
        if (batch == 0)
            await PlantFixedDifferencesAsync();
        else
            await SynchronizeAsync(to);

        string statements = string.Concat(plantings.Select(one => one.Plant));
        Task PlantAsync() =>
            isSkipped ? SkipAsync(source, target, statements) : RunUnfencedAsync(target, $"SET sql_log_bin = 0; {statements}");
        if (isAfterPrecopy)
            Assert.Matches(@"differ between the versions: .*plant\.s", await StopSwitchAsync(to, PlantAsync));
        else
            await PlantAsync();
        Cutover cutover = await Application.SwitchAsync(to);
        foreach (Planting planting in plantings)
        {
            Record($"source of {planting.Seed}", await source.SqlAsync(planting.Read));
            Record($"target of {planting.Seed}", await target.SqlAsync(planting.Read));
        }
        if (batch == 0)
        {
            const string Read = "CHECKSUM TABLE plant.large, plant.skipped; SHOW GRANTS FOR reader";
            Record("fixed in source", await source.SqlAsync(Read));
            Record("fixed in target", await target.SqlAsync(Read));
        }
        Record($"default after batch {batch}", await target.SqlAsync(FloatDefault));
        Record($"batch {batch}", cutover);
    }

    // They need no seed, and share the first batch's copy.
    private async Task PlantFixedDifferencesAsync()
    {
        await New.SqlAsync(
            """
            SET cte_max_recursion_depth = 99999; USE plant; CREATE TABLE skipped (id int KEY, n int);
            INSERT skipped VALUES (1, 1); CREATE TABLE large (i int KEY, b blob);
            INSERT large WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2800)
                SELECT i, REPEAT(RANDOM_BYTES(1000), 10) FROM n
            """
        );
        await SynchronizeAsync("1.0");
        Record("stopped", await StopSwitchAsync("1.0", () => SkipAsync(New, Old, "UPDATE plant.skipped SET n = -1;")));
        Record("readiness", (Readiness[])[await FollowToVerdictAsync(), Readiness.Of(await Application.FollowAsync())]);
        await RunUnfencedAsync(Old, "SET sql_log_bin = 0; UPDATE plant.large SET b = REVERSE(b) WHERE i = 1234;");
        Application.Settings["MYSQL_IGNORE_UNLOGGED"] = "yes";
        await New.SqlAsync("SET sql_log_bin = 0; GRANT INSERT ON app.* TO reader");
    }

    // Afterwards the stale version has the tables, and they are known to be equal.
    private async Task SynchronizeAsync(string stale)
    {
        if (stale == "1.0")
        {
            Assert.Equal(1, (await CompareEverythingAsync()).Coverage);
            return;
        }
        Cutover cutover = Application.BeginCutover(stale);
        Assert.Equal(1, (await cutover.RunAsync("precopy")).Verification!.Coverage);
        await cutover.AbortAsync();
    }

    private async Task<Verification> CompareEverythingAsync()
    {
        Output output = (await Application.FollowAsync(comparesEverything: true)).Require("follow");
        return output.Verification ?? throw new CommandException("follow", output);
    }

    // Returns the cause of the abort.
    private async Task<string> StopSwitchAsync(string to, Func<Task> afterPrecopy) =>
        (await Assert.ThrowsAsync<CommandException>(() => Application.SwitchAsync(to, afterPrecopy))).Output.LastLine;
}
