namespace VersionManager.ServerCases.Postgresql;

/// <summary>The recipe takes over from a release that was made without it, and that has the operator's own PgBouncer.</summary>
public sealed class PostgresqlPoolerAdoptionTests(PostgresqlPoolerAdoptionTests.Story story)
    : IClassFixture<PostgresqlPoolerAdoptionTests.Story>
{
    [Fact]
    public void Check_OlderServerHasTheDefaults_NamesWhatItNeeds() =>
        Assert.Matches("^Cannot copy.*set wal_level = logical.*role postgres has no SCRAM password", story.Refusal);

    [Fact]
    public void Switch_InEitherDirection_PausesThePooler() => Assert.Equal([true, true], story.WasPausedInSwitches);

    [Fact]
    public void Switch_InEitherDirection_ResumesThePooler() => Assert.Equal(["1", "1"], story.PooledAfterSwitches);

    [Fact]
    public void Switch_ThenACrash_KeepsEveryRow() => Assert.Equal(["before", "copy to 2.0"], story.RowsAfterCrash);

    [Fact]
    public void Start_AfterARestartThatRanNoResumeHook_ResumesThePooler() =>
        Assert.Equal((true, "1"), (story.WasPausedInRestart, story.PooledAfterRestart));

    [Fact]
    public void Rollback_ToTheOlderServer_KeepsEveryRow() =>
        Assert.Equal(["before", "copy to 1.0", "copy to 2.0"], story.RowsAfterRollback);

    [Fact]
    public void Rollback_ToTheOlderServer_LeavesNothingOfTheRecipeThere() => Assert.Empty(story.Leftovers);

    public sealed class Story : IAsyncLifetime
    {
        private const string Files = $"{Psql.Folder}/PostgresqlPooler",
            Rows = "SELECT name FROM steps JOIN kinds USING (kind) ORDER BY 1";

        private readonly Application _application = new();

        public string Refusal { get; private set; } = "";

        public List<bool> WasPausedInSwitches { get; } = [];

        public List<string> PooledAfterSwitches { get; } = [];

        public bool WasPausedInRestart { get; private set; }

        public string PooledAfterRestart { get; private set; } = "";

        public string[] RowsAfterCrash { get; private set; } = [];

        public string[] RowsAfterRollback { get; private set; } = [];

        public string[] Leftovers { get; private set; } = [];

        private Guest Older => _application["1.0"];

        private Guest Newer => _application["2.0"];

        public async ValueTask InitializeAsync()
        {
            _application.Settings["ACCEPT_FINDINGS"] = "VersionNotFenced";
            await _application.StartAsync(WithoutRecipe(), Psql.Release("2.0", Servers.DebianPostgresql).Opened());
            Refusal = (await _application.CheckAsync("2.0")).LastLine;
            await Older.SqlAsync(Psql.Include("PostgresqlPooler/adopted.sql"));
            await _application.RestartAsync("1.0");
            // It runs in the older guest, so it outlasts the newer one's crash.
            await Older.Start([$"{Files}/own-pooler.sh"]).WaitForOutputAsync("process up");
            _application.Settings["PGBOUNCER_HOST"] = GuestNetwork.PredecessorAddress;

            await SwitchAsync("2.0");

            (await Newer.RunHookAsync("pause", new Dictionary<string, string> { ["VM_PHASE"] = "pause" })).Require("pause");
            WasPausedInRestart = await IsPausedAsync();
            await _application.StartAsync(Newer);
            PooledAfterRestart = await PooledAsync("postgres", "SELECT 1");
            RowsAfterCrash = await Newer.SqlAsync(Rows);

            await SwitchAsync("1.0");
            RowsAfterRollback = await Older.SqlAsync(Rows);
            Leftovers = await Older.LeftoversAsync();
        }

        public ValueTask DisposeAsync() => _application.DisposeAsync();

        private static Release WithoutRecipe()
        {
            string programs = Servers.DebianPostgresql;
            Release release = Psql.Release("1.0", programs) with
            {
                Start = [$"{Files}/own-start.sh"],
                State = ["/var/lib/database"],
                ReadOnlyRoot = false,
                LoopbackClients = false,
                Hooks = [],
            };
            return release
                .WithHook("health", $"{programs}/pg_isready", "--host=/tmp")
                .WithHook("stop", $"{programs}/pg_ctl", "stop", "--pgdata=/var/lib/database/db", "--no-wait")
                .WithLines("pgbouncer.ini", File.ReadAllLines(Checkout.PathOf("scripts/cutover/postgresql/pgbouncer.ini")));
        }

        // A paused PgBouncer lets a query wait, and fails it after two minutes.
        private async Task<string> PooledAsync(string database, string command)
        {
            string[] psql = [$"{Servers.DebianPostgresql}/psql", "-XAtqw", "--host=127.0.0.1", "--port=6432", database];
            Output output = await Older.TryRunAsync(
                psql,
                command,
                new Dictionary<string, string> { ["PGPASSWORD"] = Psql.Password }
            );
            return output.Text.Trim();
        }

        private async Task<bool> IsPausedAsync() =>
            (await PooledAsync("pgbouncer", "PAUSE")).Contains("already suspended/paused", StringComparison.Ordinal);

        private async Task SwitchAsync(string version)
        {
            Cutover cutover = _application.BeginCutover(version);
            await cutover.RunAsync("check", "precopy");
            await cutover.Source.SqlAsync($"INSERT INTO steps VALUES ('copy to {version}')");
            await cutover.RunAsync("pause");
            WasPausedInSwitches.Add(await IsPausedAsync());
            await cutover.RunAsync("deactivate", "final");
            await cutover.CommitAsync();
            PooledAfterSwitches.Add(await PooledAsync("postgres", "SELECT 1"));
        }
    }
}
