using System.Globalization;
using System.Text.RegularExpressions;

namespace VersionManager.ServerCases.Mysql;

/// <summary>Switches a primary with a semi-synchronous and an asynchronous replica under load, and then kills it.</summary>
public sealed partial class MariadbReplicasStory() : MysqlStory(nodes: 3)
{
    private const string ReplicationStatus = """
        SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'replicator' AND command = 'Binlog Dump';
        SELECT variable_value FROM information_schema.global_status
        WHERE variable_name RLIKE 'semi_sync_master_(clients|no_tx|status)' ORDER BY variable_name
        """;

    private static readonly string[] Roles = ["", "read_only\nrpl_semi_sync_slave_enabled", "read_only"];

    private readonly List<string> _acknowledged = [];

    private Guest[] Members => Application.GuestsOf(Application.ActiveVersion);

    protected override async Task PlayAsync()
    {
        await StartVersionAsync("1.0");
        await Old.LoadAsync("mariadb-replicas.sql");
        foreach (Guest replica in Members[1..])
            await ConnectAsync(replica, Old);
        await Old.WaitForAsync(
            """
            SELECT COUNT(*) = 2 FROM information_schema.processlist WHERE command = 'Binlog Dump' AND state LIKE '%has sent all%'
            """
        );
        await Old.SqlAsync("SET GLOBAL rpl_semi_sync_master_enabled = ON");
        await StartVersionAsync("2.0");
        await FollowRemediesAsync();
        await SwitchAsync("forward", "2.0");
        await Application.BeginCutover("1.0").RunAsync("follow");
        await RebuildReplicaAsync();
        await SwitchAsync("back", "1.0");
        await SwitchAsync("forward again", "2.0");
        await FailOverAsync();
    }

    private static Task<string[]> ConnectAsync(Guest replica, Guest primary) =>
        replica.SqlAsync(
            $"""
            STOP SLAVE;
            CHANGE MASTER TO MASTER_HOST = '{primary.Node.Address}', MASTER_USER = 'replicator', MASTER_PASSWORD = 'replicate',
                MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1;
            START SLAVE
            """
        );

    private static async Task CatchUpAsync(Guest replica, Guest primary) =>
        await ApplyAsync(replica, (await primary.SqlAsync("SELECT @@gtid_binlog_pos"))[0]);

    private static Task ApplyAsync(Guest replica, string position) =>
        replica.WaitForAsync($"SELECT MASTER_GTID_WAIT('{position}', 1) = 0");

    // Returns the sequence number of the last transaction.
    private static async Task<long> ApplyReceivedAsync(Guest replica)
    {
        Match received = ReceivedPosition().Match((await replica.SqlAsync("STOP SLAVE IO_THREAD; SHOW SLAVE STATUS"))[0]);
        await ApplyAsync(replica, received.Value);
        return long.Parse(received.Groups[1].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"(?<=\t)0-\d+-(\d+)")]
    private static partial Regex ReceivedPosition();

    private async Task StartVersionAsync(string version)
    {
        Guest[] guests = Application.Add(
            MysqlClient.Mariadb(version, "rpl_semi_sync_master_timeout = 3600000", "rpl_semi_sync_master_wait_point = AFTER_SYNC")
        );
        foreach ((int index, Guest guest) in guests.Index())
        {
            Application.Settings["MYSQL_NODE_CONFIG"] = $"server_id = {index + 1}\n{Roles[index]}";
            await Application.StartAsync(guest);
        }
    }

    // The next switch is refused unless both remedies have worked.
    private async Task FollowRemediesAsync()
    {
        await Old.SqlAsync("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1, MASTER_USER = 'gone'; START SLAVE");
        await CatchUpAsync(Members[2], Old);
        await Members[2].SqlAsync("CREATE DATABASE errant; DROP DATABASE errant");
        Output[] checks = await Application.BeginCutover("2.0").TryRunAsync("check");
        await Old.SqlAsync(checks[0].CommandIn("NotReplicating"));
        await Members[2].SqlAsync(checks[2].CommandIn("ErrantTransaction", "run (.+) on it"));
    }

    private async Task SwitchAsync(string name, string to)
    {
        await UnderLoadAsync(() => Application.SwitchAsync(to));
        // Without a wait: the new replicas must have been connected before the pause.
        Record($"status {name}", await Application.Active.SqlAsync($"INSERT app.written () VALUES (); {ReplicationStatus}"));
        await RecordDataAsync(name, Members[0], Members[1..]);
    }

    private async Task RebuildReplicaAsync()
    {
        Dictionary<string, string> variables = new(Application.BeginCutover("1.0").Variables)
        {
            ["VM_PHASE"] = "follow",
            ["VM_REBUILD"] = "1",
        };
        (await Members[2].RunHookAsync("follow", variables)).Require("rebuild");
        Record("rebuilt channel", await Application.GuestsOf("1.0")[2].SqlAsync("SHOW SLAVE STATUS"));
    }

    // As an operator would.
    private async Task FailOverAsync()
    {
        (Guest second, Guest third) = (Members[1], Members[2]);
        await UnderLoadAsync(Application.Active.KillAsync);
        if (await ApplyReceivedAsync(second) < await ApplyReceivedAsync(third))
        {
            await ConnectAsync(second, third);
            await CatchUpAsync(second, third);
        }
        await second.SqlAsync(
            "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL rpl_semi_sync_master_enabled = ON, GLOBAL read_only = OFF"
        );
        await third.SqlAsync("SET GLOBAL rpl_semi_sync_slave_enabled = ON");
        await ConnectAsync(third, second);
        _acknowledged.AddRange(await second.SqlAsync("INSERT app.written () VALUES (); SELECT LAST_INSERT_ID()"));
        await RecordDataAsync("failover", second, [third]);
    }

    // The action must disconnect the writer.
    private async Task UnderLoadAsync(Func<Task> action)
    {
        await using RunningCommand writer = await Application.Active.OpenSessionAsync(running: "CALL app.work()");
        string[] Numbers() => [.. writer.Text.Split('\n').Where(line => line != "" && line.All(char.IsAsciiDigit))];
        await Wait.UntilAsync(() => Numbers().Length > 3, () => writer.Text);
        await action();
        await writer.FinishAsync();
        _acknowledged.AddRange(Numbers());
    }

    private async Task RecordDataAsync(string name, Guest primary, Guest[] replicas)
    {
        const string Checksums = "CHECKSUM TABLE app.written, app.counts";
        Record($"lost {name}", _acknowledged.Except(await primary.SqlAsync("SELECT n FROM app.written")).ToArray());
        Record($"primary {name}", await primary.SqlAsync(Checksums));
        List<string[]> copies = [];
        List<string> roles = [];
        foreach (Guest replica in replicas)
        {
            await CatchUpAsync(replica, primary);
            copies.Add(await replica.SqlAsync(Checksums));
        }
        foreach (Guest member in replicas.Prepend(primary))
            roles.AddRange(await member.SqlAsync("SELECT CONCAT(@@server_id, IF(@@read_only, ' reads', ' writes'))"));
        Record($"replicas {name}", copies);
        Record($"roles {name}", string.Join(", ", roles));
    }
}
