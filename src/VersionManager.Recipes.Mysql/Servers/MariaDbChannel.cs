using System.Globalization;

namespace VersionManager.Recipes.Mysql.Servers;

internal sealed class MariaDbChannel(Session server, string name) : Channel(server, name)
{
    private const string Blocked = """
        SELECT 'a table' FROM information_schema.processlist WHERE command LIKE 'Slave%' AND state LIKE 'Waiting for%lock'
        """;

    public override string Blocker => Replica.Value(Blocked);

    public override bool Exists => Status().Count > 0;

    public override (string Host, string User) StoredLogin => (Status()["Source_Host"], Status()["Source_User"]);

    public override string? ErrantGtids => Replica.Executed is var logged && !Replica.Reaches(logged) ? logged : null;

    protected override string ReceivedColumn => "Gtid_IO_Pos";

    protected override (string, string)[] LocalOptions => [("SOURCE_SSL_VERIFY_SERVER_CERT", "0")];

    public override Dictionary<string, string> Status() =>
        (Replica.Records("SHOW ALL SLAVES STATUS").Find(status => status["Connection_name"] == Name) ?? []).ToDictionary(
            pair => pair.Key.Replace("Slave_", "Replica_").Replace("Master_", "Source_"),
            pair => pair.Value
        );

    public override void Start()
    {
        if (Replica.Global("tx_read_only") == "0")
        {
            Run("START REPLICA");
            return;
        }
        // Appliers take the fence's default like any session. read_only stays on, and the verifier notices a client's write.
        try
        {
            Run("SET GLOBAL tx_read_only = OFF; START REPLICA");
        }
        finally
        {
            Replica.Execute("SET GLOBAL tx_read_only = ON");
        }
    }

    /// <summary>
    /// MariaDB records a position for each transaction, on disk and in memory, and cannot delete the old ones behind the fence.
    /// Setting the position does. The receiver keeps running, so the source need not search its log again.
    /// </summary>
    public override void PrunePositions()
    {
        if (Replica.Value("SELECT COUNT(*) > 1000 FROM mysql.gtid_slave_pos") != "1")
            return;
        try
        {
            Run("STOP REPLICA SQL_THREAD");
            Replica.Execute("SET GLOBAL gtid_slave_pos = @@gtid_slave_pos");
        }
        finally
        {
            Start();
        }
    }

    protected override List<(string Name, object Value)> ReadOptions(string data)
    {
        if (Status() is not { Count: > 0 } status)
            return [];
        string[] texts = ["Host", "User", "SSL_Cert", "SSL_Key", "SSL_Cipher", "SSL_Crl", "SSL_Crlpath"];
        decimal Number(string column) => decimal.Parse(status[column], CultureInfo.InvariantCulture);
        return
        [
            .. texts.Select(text => ($"SOURCE_{text.ToUpperInvariant()}", status[$"Source_{text}"])),
            // No statement shows it.
            ("SOURCE_PASSWORD", File.ReadLines(Path.Join(data, "master.info")).ElementAt(5)),
            ("SOURCE_PORT", Number("Source_Port")),
            ("SOURCE_CONNECT_RETRY", Number("Connect_Retry")),
            ("SOURCE_HEARTBEAT_PERIOD", Number("Replica_heartbeat_period")),
            ("SOURCE_SSL", status["Source_SSL_Allowed"] == "Yes" ? 1 : 0),
            ("SOURCE_SSL_CA", status["Source_SSL_CA_File"]),
            ("SOURCE_SSL_CAPATH", status["Source_SSL_CA_Path"]),
            ("SOURCE_SSL_VERIFY_SERVER_CERT", status["Source_SSL_Verify_Server_Cert"] == "Yes" ? 1 : 0),
        ];
    }

    public override void Configure(IEnumerable<(string Name, string Value)> options)
    {
        // The position lacks the server's own transactions. A new copy's log must name it, for those that will follow it.
        string position = Replica.Executed;
        Replica.Execute("SET GLOBAL gtid_slave_pos = ?", position);
        if (position != "" && Replica.Global("gtid_binlog_state") == "")
            Replica.Execute("SET GLOBAL gtid_binlog_state = ?", position);
        string list = string.Join(", ", options.Select(one => $"{one.Name.Replace("SOURCE_", "MASTER_")} = {one.Value}"));
        Replica.Execute($"CHANGE MASTER TO {list}, MASTER_USE_GTID = slave_pos FOR CHANNEL '{Name}'");
    }

    // The source checks the position after the login, and names its log only then.
    protected override bool IsReceiving(Dictionary<string, string> status) =>
        base.IsReceiving(status) && status["Source_Log_File"] != "";

    // Other statements could leave a MyISAM table half changed.
    protected override void InterruptAppliers() => Replica.Column(Altering).ForEach(id => Replica.Kill(id, "QUERY"));

    protected override string ReadApplierError()
    {
        Dictionary<string, string> status = Status();
        Replica.KeepRecoverable(int.Parse(status.GetValueOrDefault("Last_SQL_Errno", "0"), CultureInfo.InvariantCulture));
        return status.GetValueOrDefault("Last_SQL_Error", "");
    }
}
