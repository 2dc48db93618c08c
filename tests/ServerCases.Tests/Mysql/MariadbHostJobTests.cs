namespace VersionManager.ServerCases.Mysql;

public sealed class MariadbHostJobTests(MariadbHostJobStory story) : HostJobTests(story), IClassFixture<MariadbHostJobStory>
{
    [Fact]
    public void MariadbBackup_RestoredWithoutAPredecessor_KeepsDataAndSettings() =>
        Assert.Equal("1,2,3,4,6,7,8,9,11\n0", story["copied back"]);

    [Fact]
    public void MariadbBackup_OfALaterSeries_IsRefused() => Assert.Matches("NewerData", story["later series"]);

    [Fact]
    public void OutsideReplica_WithDataFromBeforeTheSwitch_CannotResume() => Assert.Equal("1236", story["resumed"]);

    [Fact]
    public void OutsideReplica_RebuiltFromADump_Replicates() => Assert.Equal("0", story["rebuilt"]);
}

/// <summary>MariaDB 10.11 and 11.8, with the binary log in a second state folder.</summary>
public sealed class MariadbHostJobStory : HostJobStory
{
    protected override int LogFolder => 1;

    protected override string ReloadTls => "FLUSH LOCAL SSL";

    protected override Release ReleaseOf(string version)
    {
        string[] options = ["log_bin = /var/lib/logs/mysql-bin", "ssl_cert = cert.pem", "ssl_key = key.pem"];
        Release release = version == "1.0" ? MysqlClient.Mariadb(version, options) : MysqlClient.NewerMariadb(version, options);
        return release with { State = ["/var/lib/mysql", "/var/lib/logs"] };
    }

    protected override async Task PlayWithOwnToolsAsync()
    {
        await RestoreAsync();
        await ConnectReplicaAsync();
    }

    private async Task RestoreAsync()
    {
        string backup = $"{New.Release.Environment["MYSQL_BIN"]}/mariadb-backup --no-defaults --target-dir=/run/shared/backup";
        await New.RunAsync($"{backup} --backup --user=root --socket=/tmp/mysql.sock".Split(' '));
        await New.RunAsync($"{backup} --prepare".Split(' '));
        await New.RunAsync($"{backup} --copy-back --datadir=/run/shared/restored".Split(' '));
        await WriteAndReadAsync(10);
        const string CopyBack = "find . -mindepth 1 -not -name '*.pem' -delete; cp -a $NODE/shared/restored/* .";
        New.Predecessor = null;
        await WhileStoppedAsync(New, CopyBack);
        Record(
            "copied back",
            (string[])[.. await WriteAndReadAsync(11), .. await New.SqlAsync("SELECT @@innodb_snapshot_isolation + 0")]
        );
        New.Predecessor = Old.Version;

        CommandException error = await Assert.ThrowsAsync<CommandException>(() =>
            WhileStoppedAsync(Old, $"cp -a . $NODE/older; {CopyBack}")
        );
        Record("later series", error.Output.LastLine);
        Shell(Old, "find . -mindepth 1 -delete; cp -a $NODE/older/. .");
        await Application.StartAsync(Old);
    }

    // A replica that was disconnected before the last switch has that server's position from then.
    private async Task ConnectReplicaAsync()
    {
        const string Script = """
            PATH=$MYSQL_BIN:$MYSQL_BIN/../sbin:$PATH
            options='--no-defaults --datadir=/tmp/replica --innodb-log-file-size=16M'
            mariadb-install-db $options --rpm --auth-root-authentication-method=normal >/dev/null 2>&1
            mariadbd $options --skip-networking --skip-ssl --server-id=9 --socket=/tmp/replica.sock 2>/dev/null &
            replica() { MYSQL_PWD= mariadb --no-defaults --skip-ssl -uroot --socket=/tmp/replica.sock "$@"; }
            primary='--no-defaults --skip-ssl -uroot --socket=/tmp/mysql.sock'
            until replica -e 'DO 0' 2>/dev/null; do kill -0 $!; sleep 0.1; done
            mariadb $primary -e 'CREATE USER copier; GRANT REPLICATION SLAVE ON *.* TO copier'
            replica -e "SET GLOBAL gtid_slave_pos = '0-1-3';
                CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_USER = 'copier', MASTER_SSL = 0; START SLAVE"
            until replica -Ee 'SHOW SLAVE STATUS' | grep -oP 'Last_IO_Errno: \K[1-9]\d*'; do sleep 0.1; done

            replica -e 'STOP SLAVE'
            mariadb-dump $primary --master-data --gtid --single-transaction --databases app | replica
            replica -e 'CHANGE MASTER TO MASTER_USE_GTID = slave_pos; START SLAVE'
            position=$(mariadb $primary -Ne 'INSERT app.t VALUE (12); SELECT @@gtid_binlog_pos')
            replica -Ne "SELECT MASTER_GTID_WAIT('$position', 60); SHUTDOWN"
            wait
            """;
        string[] lines = await New.RunAsync(["timeout", "180", "bash", "-ec", Script]);
        Record("resumed", lines[0]);
        Record("rebuilt", lines[^1]);
    }
}
