using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>What reads a server's WAL goes on after a switch: pg_recvlogical and pgBackRest.</summary>
public sealed partial class PostgresqlConsumersTests(PostgresqlConsumersTests.Story story)
    : IClassFixture<PostgresqlConsumersTests.Story>
{
    [Fact]
    public void Check_SlotHasNoConsumer_Refuses() =>
        Assert.Matches("^Cannot copy.*replication slot feed has no consumer", story.IdleRefusal);

    [Fact]
    public void WaitingCopy_HasTheConsumersSlot_DropsItToRetainNoWal()
    {
        Assert.Contains("feed", story.SlotsOfWaitingCopy[0], StringComparison.Ordinal);
        Assert.Empty(story.SlotsOfWaitingCopy[1]);
    }

    [Fact]
    public void Switch_AfterACopyAhead_UsesThatCopy() => Assert.Equal(story.WaitingSystem, story.UpgradedSystem);

    [Fact]
    public void Switch_WithUnconfirmedChanges_GivesTheConsumerEveryOne() =>
        Assert.Equal(story.AfterSwitch.Stored, story.AfterSwitch.Consumed);

    [Fact]
    public void Restore_OfTheNewerVersion_ReachesAPointInTime() => Assert.Equal(["older", "newer"], story.RestoredNewer);

    [Fact]
    public void Restore_OfTheOlderVersion_ReachesTheSwitch() => Assert.Equal(["older"], story.RestoredOlder);

    [Fact]
    public void Follower_WhoseWalTheStanzaRejects_ReleasesItWithoutArchiving() => Assert.Empty(story.ArchivedByFollower);

    [Fact]
    public void Follower_AfterTheSwitch_HasNoSlotOfTheConsumer() => Assert.Equal("vmproxy_cutover_follower", story.FollowerSlots);

    [Fact]
    public void Check_RollbackLowersWalPositions_RefusesUntilTheNewNameIsAccepted() =>
        Assert.Matches("^Cannot copy.*replication slot feed continues as feed_reset", story.RollbackRefusal);

    [Fact]
    public void Rollback_WithUnconfirmedChanges_GivesTheConsumerEveryOne() =>
        Assert.Equal(story.AfterRollback.Stored, story.AfterRollback.Consumed);

    [Fact]
    public void Rollback_ToTheOlderVersion_ArchivesAgain() =>
        Assert.True(story.ArchiveCheck.ExitCode == 0, story.ArchiveCheck.Text);

    [Fact]
    public void Stanza_AfterTheSwitchAndTheRollback_IsUpgradedEachTime() => Assert.Equal([2, 3], story.StanzaSystems);

    [GeneratedRegex(@"public\.events: INSERT: id\[integer\]:(\d+)\n")]
    private static partial Regex InsertedId();

    public sealed class Story : IAsyncLifetime
    {
        private const string Files = $"{Psql.Folder}/PostgresqlConsumers",
            SystemIdentifier = "SELECT system_identifier FROM pg_control_system()",
            Insert = "INSERT INTO events DEFAULT VALUES";

        private readonly Application _application = new();

        // Without the node's forwarding, the consumer is started again in the guest of each active version.
        private readonly List<RunningCommand> _consumers = [];

        public string IdleRefusal { get; private set; } = "";

        public string RollbackRefusal { get; private set; } = "";

        /// <summary>Before and after its first follow hook.</summary>
        public List<string> SlotsOfWaitingCopy { get; } = [];

        public string WaitingSystem { get; private set; } = "";

        public string UpgradedSystem { get; private set; } = "";

        public (string[] Stored, string[] Consumed) AfterSwitch { get; private set; }

        public (string[] Stored, string[] Consumed) AfterRollback { get; private set; }

        public string[] RestoredNewer { get; private set; } = [];

        public string[] RestoredOlder { get; private set; } = [];

        public string[] ArchivedByFollower { get; private set; } = [];

        public string FollowerSlots { get; private set; } = "";

        public List<int> StanzaSystems { get; } = [];

        public Output ArchiveCheck { get; private set; } = new(-1, "");

        private Guest Older => _application["1.0"];

        private Guest Newer => _application["2.0"];

        public async ValueTask InitializeAsync()
        {
            await StartAsync();
            IdleRefusal = (await _application.CheckAsync("2.0")).LastLine;
            await UpgradeAsync();
            await RestoreAsync();
            await ObserveFollowerAsync();
            await RollBackAsync();
        }

        public ValueTask DisposeAsync() => _application.DisposeAsync();

        private static Release ReleaseOf(string version, string programs) =>
            Psql.Release(version, programs)
                .WithVariable("POSTGRES_COPY_METHOD", "physical")
                .WithVariable("PGBACKREST_CONFIG", $"{Files}/pgbackrest.conf")
                .WithLines(
                    "postgresql.conf",
                    "archive_mode = on",
                    "archive_command = 'pgbackrest --stanza=main archive-push %p'"
                );

        private static async Task<string> SlotsAsync(Guest guest) =>
            string.Join(' ', await guest.SqlAsync("SELECT slot_name FROM pg_replication_slots"));

        private async Task StartAsync()
        {
            // Debian's pgBackRest predates PostgreSQL 16.
            await _application.StartWithQuickLoginAsync(
                ReleaseOf("1.0", Servers.FromConda("postgresql=14", Servers.DebianPostgresql))
            );
            await Older.RunAsync(["pgbackrest", "--stanza=main", "stanza-create"]);
            await Older.RunAsync(["pgbackrest", "--stanza=main", "--type=full", "backup"]);
            await Older.SqlAsync(
                """
                CREATE TABLE events (id serial PRIMARY KEY); CREATE TABLE notes (note text PRIMARY KEY);
                SELECT pg_create_logical_replication_slot('feed', 'test_decoding')
                """
            );
            await _application.StartWithQuickLoginAsync(ReleaseOf("2.0", Servers.DebianPostgresql));
        }

        private async Task UpgradeAsync()
        {
            await StartConsumerAsync("feed");
            await using RunningCommand writer = await StartWriterAsync();
            Cutover cutover = _application.BeginCutover("2.0");
            await cutover.RunAsync("check", "precopy");
            SlotsOfWaitingCopy.Add(await SlotsAsync(Newer));
            await cutover.RunAsync("waiting");
            SlotsOfWaitingCopy.Add(await SlotsAsync(Newer));
            await Older.SqlAsync("INSERT INTO notes VALUES ('older')");
            await Newer.WaitForRowAsync("TABLE notes");
            WaitingSystem = (await Newer.SqlAsync(SystemIdentifier)).Single();

            string position = await SwitchAsync(cutover, writer);

            UpgradedSystem = (await Newer.SqlAsync(SystemIdentifier)).Single();
            await StartConsumerAsync("feed", position);
            AfterSwitch = await ReadEventsAsync();
        }

        private async Task RestoreAsync()
        {
            await Newer.RunAsync(["pgbackrest", "--stanza=main", "--type=full", "backup"]);
            string[] time = await Newer.SqlAsync(
                "INSERT INTO notes VALUES ('newer'); SELECT clock_timestamp(); INSERT INTO notes VALUES ('mistake')"
            );
            await Newer.RunAsync(["pgbackrest", "--stanza=main", "check"]);
            string[] sets = [.. (await ReadStanzaAsync())["backup"]!.AsArray().Select(backup => $"--set={backup!["label"]}")];

            RestoredNewer = await Newer.RunAsync([
                $"{Files}/restore.sh",
                sets[^1],
                "--type=time",
                $"--target={time[0]}",
                "--target-action=promote",
            ]);
            RestoredOlder = await Older.RunAsync([$"{Files}/restore.sh", sets[0]]);
        }

        private async Task ObserveFollowerAsync()
        {
            await _application.FollowUntilAsync(report => report.Warning?.Contains("[SlotNeedsReset]") == true);
            await Older.WaitForRowAsync("SELECT 1 FROM notes WHERE note = 'mistake'");
            string file = (await Older.SqlAsync("SELECT pg_walfile_name(pg_switch_wal())")).Single();
            await Wait.UntilSlowAsync(() =>
                Task.FromResult(!File.Exists(Older.PathOf($"/var/lib/postgresql/data/pg_wal/archive_status/{file}.ready")))
            );
            ArchivedByFollower = await Older.RunAsync(["find", "/run/shared/pgbackrest", "-name", $"{file}*"]);
            FollowerSlots = await SlotsAsync(Older);
        }

        private async Task RollBackAsync()
        {
            RollbackRefusal = (await _application.CheckAsync("1.0")).LastLine;
            _application.Settings["POSTGRES_ACCEPT_CHANGES"] = "feed_reset";
            await using RunningCommand writer = await StartWriterAsync();

            await SwitchAsync(_application.BeginCutover("1.0"), writer);

            await StartConsumerAsync("feed_reset");
            AfterRollback = await ReadEventsAsync();
            await ReadStanzaAsync();
            ArchiveCheck = await Older.TryRunAsync(["pgbackrest", "--stanza=main", "check"]);
        }

        // The consumer loses its connection before the last writes. Returns the position that it has confirmed.
        private async Task<string> SwitchAsync(Cutover cutover, RunningCommand writer)
        {
            const string Confirmed = "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = 'feed'";
            string position = "";
            await cutover.SwitchAsync(async () =>
            {
                await writer.DisposeAsync();
                await _consumers[^1].DisposeAsync();
                position = (await cutover.Source.SqlAsync($"{Insert}; {Insert}; {Confirmed}")).Single();
            });
            return position;
        }

        private async Task<RunningCommand> StartWriterAsync()
        {
            RunningCommand writer = _application.Active.StartSql($@"{Insert} RETURNING 'written' \watch 0.2");
            await writer.WaitForOutputAsync("written");
            return writer;
        }

        private async Task StartConsumerAsync(string slot, string position = "0/0")
        {
            RunningCommand consumer = _application.Active.Start([
                $"{Servers.DebianPostgresql}/pg_recvlogical",
                .. "--host=/tmp/postgresql --dbname=postgres --fsync-interval=1 --status-interval=1 --file=-".Split(' '),
                $"--slot={slot}",
                $"--startpos={position}",
                "--start",
            ]);
            _consumers.Add(consumer);
            await _application.Active.WaitForRowAsync(
                $"SELECT 1 FROM pg_replication_slots WHERE active AND slot_name = '{slot}'"
            );
        }

        private async Task<(string[] Stored, string[] Consumed)> ReadEventsAsync()
        {
            string[] stored = await _application.Active.SqlAsync($"{Insert}; SELECT id FROM events ORDER BY 1");
            await Wait.UntilSlowAsync(() => Task.FromResult(Consumed().Contains(stored[^1])), () => _consumers[^1].Text);
            return (stored, [.. Consumed().Distinct().OrderBy(id => int.Parse(id, provider: null))]);

            IEnumerable<string> Consumed() =>
                _consumers.SelectMany(consumer => InsertedId().Matches(consumer.Text)).Select(match => match.Groups[1].Value);
        }

        private async Task<JsonNode> ReadStanzaAsync()
        {
            JsonNode stanza = JsonNode.Parse((await Older.RunAsync(["pgbackrest", "--output=json", "info"]))[^1])![0]!;
            StanzaSystems.Add(stanza["db"]!.AsArray().Count);
            return stanza;
        }
    }
}
