using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>The two versions sort text in opposite orders, and the host exchanges those while they run.</summary>
public sealed class PostgresqlSortOrderTests(SortOrderStory story) : IClassFixture<SortOrderStory>
{
    [Theory]
    [InlineData("physical copy", "z", "500")]
    [InlineData("running follower", "a", "500")]
    [InlineData("restarted follower", "z", "1000")]
    [InlineData("repaired server", "a", "1500")]
    [InlineData("quick rollback", "z", "1500")]
    [InlineData("logical copy", "a", "1500")]
    [InlineData("reindexed as advised", "z", "1500")]
    [InlineData("restarted as advised", "a", "1500")]
    public void Indexes_OrderChanges_FindEveryRowAndItsUpdates(string server, string firstLetter, string updates) =>
        story.AssertLines(server, "500 500 500", $"{firstLetter}|{updates}");

    [Fact]
    public void Remedy_StaleCollationVersion_RecordsTheActualVersion() => story.AssertLines("version is current", "t");

    [Fact]
    public void PhysicalCopy_OtherOrder_RebuildsIndexesBeforeReplicating() => story.AssertLines("repaired");

    [Fact]
    public void Start_NewOrderBreaksUniqueIndex_NamesIt() =>
        story.AssertContains("log", "public.one_early in database postgres", "is duplicated", "IndexRebuildFails");

    [Fact]
    public void Start_NewOrderMisplacesRows_NamesThePartition() =>
        story.AssertFinding("log", "RowsInWrongPartition", "1 rows of public.late_shelf in database postgres");

    [Fact]
    public void Activate_RepairNeedsOperator_FailsWithTheWayOut() =>
        story.AssertFailed("activate", "-h, /tmp/postgresql/repair", "RepairNeedsOperator");

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("/tmp/postgresql")]
    public void Start_RepairNeedsOperator_AdmitsNoClient(string route) => story.AssertFailed(route, "connection to server");

    [Fact]
    public void Health_OrderChangesUnderTheServer_Fails() => story.AssertFailed("health", "IndexesNotRebuilt");

    [Fact]
    public void Repair_Finished_ClosesTemplate0Again() => story.AssertLines("template0", "f");

    [Fact]
    public void QuickRollback_AfterRepair_HasTheOperatorsCorrection() => story.AssertLines("pairs", "a");
}

public sealed class SortOrderStory : PostgresqlStory
{
    private const string Update = "UPDATE words SET uses = uses + 1";
    private const string Search = "SELECT found_words(); SELECT left(min(word), 1), sum(uses) FROM words";

    // A guest sees /var/lib through an overlay, as a real one sees the host's locales.
    private readonly string _locales = $"/var/lib/server-cases-{Guid.NewGuid():N}";

    protected override async Task PlayAsync()
    {
        try
        {
            SetOrders("az", "za");
            Tool.Run("chmod", "a+rx", _locales);
            Application.Settings["POSTGRES_INITDB_ARGS"] = "--lc-collate=test";
            Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
            await StartAsync(release => release.WithVariable("LOCPATH", $"{_locales}/{release.Version}"));
            await Active.SqlAsync(Psql.Include("words.sql"));
            Cutover upgrade = await SwitchAsync("2.0", CopyMethod.Physical, Update);
            Record("repaired", upgrade.Verifications.SelectMany(each => each.Repaired));
            await RecordSqlAsync("physical copy", Search);

            await Application.FollowUntilAsync();
            SetOrders("za", "az");
            await CrashFollowerAsync();
            await CrashActiveAsync();

            await Application.FollowUntilAsync();
            await SwitchAsync("1.0", CopyMethod.Followed);
            await RecordSqlAsync("quick rollback", Search);
            await RecordSqlAsync("pairs", "DELETE FROM pairs RETURNING word");
            Application.Settings["POSTGRES_COPY_METHOD"] = "logical";
            await SwitchAsync("2.0", CopyMethod.Logical);
            await RecordSqlAsync("logical copy", Search);

            await Application.FollowUntilAsync();
            ExchangeOrdersInPlace();
            await ReindexAsAdvisedAsync();
            await WaitForLogAsync(Older, "IndexesNotRebuilt");
            Record("health", await Older.RunHookAsync("health"));
            await Application.RestartAsync("1.0");
            await Older.WaitForRowAsync("SELECT 1");
            Record("restarted as advised", await Older.TrySqlAsync(Search));
        }
        finally
        {
            Tool.Run("rm", "-rf", _locales);
        }
    }

    private async Task CrashFollowerAsync()
    {
        Record("running follower", await Older.TrySqlAsync(Search));
        await Older.KillAsync();
        await Active.SqlAsync(Update);
        await Application.StartAsync(Older);
        await Older.WaitForRowAsync("SELECT 1 FROM words HAVING sum(uses) = 1000");
        Record("restarted follower", await Older.TrySqlAsync(Search));
    }

    private async Task CrashActiveAsync()
    {
        await Active.SqlAsync("INSERT INTO pairs VALUES ('a'), ('b'); INSERT INTO shelves VALUES ('a')");
        await WaitForLogAsync(Active, "HostLibrariesReplaced");
        await Active.StartAsync();
        await WaitForLogAsync(Active, "RepairNeedsOperator");
        Record("log", Active.Log);
        Record("activate", await Active.RunHookAsync("activate"));
        foreach (string route in (string[])["127.0.0.1", "/tmp/postgresql"])
            Record(route, await Active.TrySqlAtAsync(route, "SELECT"));

        string command = PrintedCommand("activate", "RepairNeedsOperator", "-Command ", ", DATABASE'");
        await Active.RunAsync([.. command.Split(", "), "postgres"], "DELETE FROM pairs WHERE id = 2; DELETE FROM late_shelf");
        await Active.WaitUntilHealthyAsync();
        await Application.SetRoleAsync(Active, isActive: true);
        await RecordSqlAsync("repaired server", $"{Update}; {Search}");
        await RecordSqlAsync("template0", "SELECT datallowconn FROM pg_database WHERE datname = 'template0'");
    }

    private async Task ReindexAsAdvisedAsync()
    {
        // PostgreSQL records the version of the C library, which a test cannot replace.
        await Active.SqlAsync("UPDATE pg_database SET datcollversion = '2.0' WHERE datname = 'postgres'");
        Record("stale", await Application.CheckAsync("1.0"));
        await Active.SqlAsync(PrintedCommand("stale", "StaleCollationVersion", "run '", "' in psql"));
        await RecordSqlAsync("reindexed as advised", Search);
        await RecordSqlAsync(
            "version is current",
            "SELECT datcollversion = pg_database_collation_actual_version(oid) FROM pg_database WHERE datname = 'postgres'"
        );
    }

    // Running servers see this change. They have mapped the files, so truncating those could crash them.
    private void ExchangeOrdersInPlace()
    {
        string[] paths = [$"{_locales}/1.0/test/LC_COLLATE", $"{_locales}/2.0/test/LC_COLLATE"];
        byte[][] exchanged = [File.ReadAllBytes(paths[1]), File.ReadAllBytes(paths[0])];
        foreach ((string path, byte[] order) in paths.Zip(exchanged))
        {
            using FileStream file = File.OpenWrite(path);
            file.Write(order);
        }
    }

    private static Task WaitForLogAsync(Guest guest, string text) =>
        Wait.UntilSlowAsync(() => Task.FromResult(guest.Log.Contains(text, StringComparison.Ordinal)), () => guest.Log);

    // Replaces the versions' locales, as a package upgrade does.
    private void SetOrders(string older, string newer)
    {
        Tool.Run("sh", Checkout.OwnPath("Postgresql/sort-order.sh"), $"{_locales}/1.0", older);
        Tool.Run("sh", Checkout.OwnPath("Postgresql/sort-order.sh"), $"{_locales}/2.0", newer);
    }
}
