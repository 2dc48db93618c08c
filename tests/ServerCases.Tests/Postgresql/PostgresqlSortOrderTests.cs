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
    public void Indexes_OrderChanges_FindEveryRowAndItsUpdates(string server, string firstLetter, string updates) =>
        story.AssertLines(server, "500 500 500", $"{firstLetter}|{updates}");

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
        await WaitForLogAsync("HostLibrariesReplaced");
        await Active.StartAsync();
        await WaitForLogAsync("RepairNeedsOperator");
        Record("log", Active.Log);
        Record("activate", await Active.RunHookAsync("activate"));
        foreach (string route in (string[])["127.0.0.1", "/tmp/postgresql"])
            Record(route, await Active.TrySqlAtAsync(route, "SELECT"));

        Output corrected = await Active.TrySqlAtAsync(
            "/tmp/postgresql/repair",
            "DELETE FROM pairs WHERE id = 2; DELETE FROM late_shelf"
        );
        corrected.Require("psql");
        await Active.WaitUntilHealthyAsync();
        await Application.SetRoleAsync(Active, isActive: true);
        await RecordSqlAsync("repaired server", $"{Update}; {Search}");
        await RecordSqlAsync("template0", "SELECT datallowconn FROM pg_database WHERE datname = 'template0'");
    }

    private Task WaitForLogAsync(string text) =>
        Wait.UntilSlowAsync(() => Task.FromResult(Active.Log.Contains(text, StringComparison.Ordinal)), () => Active.Log);

    // Replaces the versions' locales, as a package upgrade does.
    private void SetOrders(string older, string newer)
    {
        Tool.Run("sh", Checkout.OwnPath("Postgresql/sort-order.sh"), $"{_locales}/1.0", older);
        Tool.Run("sh", Checkout.OwnPath("Postgresql/sort-order.sh"), $"{_locales}/2.0", newer);
    }
}
