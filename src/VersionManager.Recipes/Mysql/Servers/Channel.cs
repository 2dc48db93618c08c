using System.Globalization;
using MySqlConnector;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>One of a server's replication channels.</summary>
internal sealed class Channel(Session server, string name)
{
    // The column of mysql.slave_master_info for each option of CHANGE REPLICATION SOURCE.
    private const string Connection = """
        SELECT Host SOURCE_HOST, Port SOURCE_PORT, User_name SOURCE_USER, User_password SOURCE_PASSWORD, Bind SOURCE_BIND,
            Connect_retry SOURCE_CONNECT_RETRY, Retry_count SOURCE_RETRY_COUNT, Heartbeat SOURCE_HEARTBEAT_PERIOD,
            Enabled_ssl SOURCE_SSL, Ssl_ca SOURCE_SSL_CA, Ssl_capath SOURCE_SSL_CAPATH, Ssl_cert SOURCE_SSL_CERT,
            Ssl_key SOURCE_SSL_KEY, Ssl_cipher SOURCE_SSL_CIPHER, Ssl_crl SOURCE_SSL_CRL, Ssl_crlpath SOURCE_SSL_CRLPATH,
            Ssl_verify_server_cert SOURCE_SSL_VERIFY_SERVER_CERT, Tls_version SOURCE_TLS_VERSION,
            Tls_ciphersuites SOURCE_TLS_CIPHERSUITES, Public_key_path SOURCE_PUBLIC_KEY_PATH,
            Get_public_key GET_SOURCE_PUBLIC_KEY, Master_compression_algorithm SOURCE_COMPRESSION_ALGORITHMS,
            Master_zstd_compression_level SOURCE_ZSTD_COMPRESSION_LEVEL,
            Gtid_only GTID_ONLY, Require_row_format REQUIRE_ROW_FORMAT
        FROM mysql.slave_master_info JOIN mysql.slave_relay_log_info USING (Channel_name) WHERE Channel_name = ''
        """;

    private const string MariaDbBlocker = """
        SELECT 'a table' FROM information_schema.processlist WHERE command LIKE 'Slave%' AND state LIKE 'Waiting for%lock'
        """;

    /// <summary>The host and port that it replicates from, or nothing if it is stopped.</summary>
    public string Peer =>
        Status() is { Count: > 0 } status && (status["Replica_IO_Running"], status["Replica_SQL_Running"]) != ("No", "No")
            ? $"{status["Source_Host"]}:{status["Source_Port"]}"
            : "";

    public bool IsToPrimary => name == "";

    /// <summary>Whether a MariaDB primary has rejected this replica for having transactions that the primary lacks.</summary>
    public bool IsAhead => Status()["Last_IO_Error"].Contains("not in the master's binlog", StringComparison.Ordinal);

    /// <summary>What replication waits for because a client has locked it, or nothing. Other appliers do not count.</summary>
    public string Blocker =>
        server.Value(
            server.IsMariaDb
                ? MariaDbBlocker
                : """
                WITH appliers AS (SELECT thread_id FROM performance_schema.threads WHERE name RLIKE '/replica_(sql|worker)$')
                SELECT object FROM (
                    SELECT w.owner_thread_id waiter, h.owner_thread_id holder,
                        IFNULL(CONCAT(w.object_schema, '.', w.object_name), 'the whole server') object
                    FROM performance_schema.metadata_locks w JOIN performance_schema.metadata_locks h
                        ON (w.object_type, w.object_schema, w.object_name) <=> (h.object_type, h.object_schema, h.object_name)
                    WHERE w.lock_status = 'PENDING' AND h.lock_status = 'GRANTED' AND w.object_type <> 'LOCKING SERVICE'
                    UNION SELECT requesting_thread_id, blocking_thread_id, CONCAT(object_schema, '.', object_name)
                    FROM performance_schema.data_lock_waits
                    JOIN performance_schema.data_locks ON engine_lock_id = requesting_engine_lock_id) waits
                WHERE waiter IN (SELECT * FROM appliers) AND holder NOT IN (SELECT * FROM appliers)
                """
        );

    public bool Exists =>
        server.IsMariaDb
            ? Status().Count > 0
            : server.Value("SELECT 1 FROM performance_schema.replication_connection_configuration WHERE channel_name = ?", name)
                != "";

    /// <summary>Why it is not replicating, or null if it is.</summary>
    public string? Problem =>
        Status() switch
        {
            { Count: 0 } => "Replication is not set up.",
            var status when (status["Replica_IO_Running"], status["Replica_SQL_Running"]) == ("Yes", "Yes") => null,
            var status => new[]
            {
                ApplierError,
                status["Last_SQL_Error"],
                status["Last_IO_Error"],
                "Replication is not running.",
            }.First(text => text != ""),
        };

    /// <summary>The error of a transaction that the server could not apply, or nothing.</summary>
    public string ApplierError
    {
        get
        {
            if (!server.IsMariaDb)
                return server.Value(
                    "SELECT MAX(last_error_message) FROM performance_schema.replication_applier_status_by_worker "
                        + "WHERE channel_name = ?",
                    name
                );
            Dictionary<string, string> status = Status();
            server.KeepRecoverable(int.Parse(status.GetValueOrDefault("Last_SQL_Errno", "0"), CultureInfo.InvariantCulture));
            return status.GetValueOrDefault("Last_SQL_Error", "");
        }
    }

    /// <summary>The operator's channel, which stays within a version.</summary>
    public static Channel ToPrimary(Session server) => new(server, "");

    /// <summary>The recipe's channel, to the other version on this node.</summary>
    public static Channel ToOtherVersion(Session server) => new(server, Server.Account);

    /// <summary>The one that keeps the target in sync after a pre-copy.</summary>
    public static Channel OfCopy(ServerPair servers) =>
        Role.Load(servers.TargetState).IsReplica ? ToPrimary(servers.Target) : ToOtherVersion(servers.Target);

    /// <summary>Makes the target a replica of the source, and of nothing else.</summary>
    public static Channel FollowSource(ServerPair servers)
    {
        if (!File.Exists(servers.TargetState.Fence))
            throw new HookException($"Version {servers.Cutover.To} has not been deactivated.");
        Channel channel = ToOtherVersion(servers.Target);
        if (channel.Problem is null)
            return channel;
        ToPrimary(servers.Target).Stop();
        // A copy on the same node must not count as a semi-synchronous replica, nor wait for one.
        Role.TurnOff(servers.Target, Role.SemiSynchronous);
        Server source = servers.SourceForTarget;
        (string, string)[] own = servers.Target.IsMariaDb
            ? [("SOURCE_SSL_VERIFY_SERVER_CERT", "0")]
            : [("GET_SOURCE_PUBLIC_KEY", "1"), ("SOURCE_RETRY_COUNT", "86400")];
        channel.Create([
            ("SOURCE_HOST", Session.Literal(source.Address)),
            ("SOURCE_PORT", $"{source.Port}"),
            ("SOURCE_USER", Session.Literal(Server.Account)),
            ("SOURCE_PASSWORD", Session.Literal(source.Password)),
            ("SOURCE_SSL", servers.Source.Global("require_secure_transport")),
            ("SOURCE_CONNECT_RETRY", "1"),
            .. own,
        ]);
        return channel;
    }

    /// <summary>Logs in as a replica does. That reaches the primary of this guest's version.</summary>
    public static Session OpenPrimary(Session replica, string data, bool isPooled)
    {
        Dictionary<string, string> options = OptionsOf(replica, data)
            .ToDictionary(one => one.Name, one => Session.Text(one.Value));
        if (options.Count == 0)
            throw new HookException($"{replica.Name} is no longer a replica.");
        string FileOf(string option) => options.GetValueOrDefault(option, "") == "" ? "" : Path.Combine(data, options[option]);
        return new(
            $"The primary {options["SOURCE_HOST"]}",
            new()
            {
                Server = options["SOURCE_HOST"],
                Port = uint.Parse(options["SOURCE_PORT"], CultureInfo.InvariantCulture),
                UserID = options["SOURCE_USER"],
                Password = options["SOURCE_PASSWORD"],
                SslMode =
                    options["SOURCE_SSL"] == "0" ? MySqlSslMode.None
                    : options["SOURCE_SSL_VERIFY_SERVER_CERT"] == "1" ? MySqlSslMode.VerifyFull
                    : options["SOURCE_SSL_CA"] == "" ? MySqlSslMode.Required
                    : MySqlSslMode.VerifyCA,
                SslCa = FileOf("SOURCE_SSL_CA"),
                SslCert = FileOf("SOURCE_SSL_CERT"),
                SslKey = FileOf("SOURCE_SSL_KEY"),
                ServerRsaPublicKeyFile = FileOf("SOURCE_PUBLIC_KEY_PATH"),
                AllowPublicKeyRetrieval = options.GetValueOrDefault("GET_SOURCE_PUBLIC_KEY") == "1",
                Pooling = isPooled,
                // A primary that has lost power must not hold up the hooks that follow an abort.
                ConnectionTimeout = 10,
                DefaultCommandTimeout = 10,
                CancellationTimeout = -1,
            }
        );
    }

    /// <summary>Starts it with the options of another server's channel to the primary.</summary>
    public void CreateLike(Session replica, string data) =>
        Create(
            from option in OptionsOf(replica, data)
            where option.Value is not (DBNull or "")
            select (option.Name, option.Value is string text ? Session.Literal(text) : Session.Text(option.Value))
        );

    /// <summary>With MySQL's names of the columns. It is empty if there is no such channel.</summary>
    public Dictionary<string, string> Status() =>
        server.IsMariaDb
            ? (server.Records("SHOW ALL SLAVES STATUS").Find(status => status["Connection_name"] == name) ?? []).ToDictionary(
                pair => pair.Key.Replace("Slave_", "Replica_").Replace("Master_", "Source_"),
                pair => pair.Value
            )
        : Exists ? server.Record($"SHOW REPLICA STATUS FOR CHANNEL '{name}'")
        : [];

    public void Start()
    {
        if (!server.IsMariaDb || server.Global("tx_read_only") == "0")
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
            server.Execute("SET GLOBAL tx_read_only = ON");
        }
    }

    public void Stop() => Run("STOP REPLICA");

    /// <summary>Lets the server delete the relay logs that it has applied.</summary>
    public void Rotate() => Run("FLUSH LOCAL RELAY LOGS");

    /// <summary>
    /// MariaDB records a position for each transaction, on disk and in memory, and cannot delete the old ones behind the fence.
    /// Setting the position does. The receiver keeps running, so the source need not search its log again.
    /// </summary>
    public void PrunePositions()
    {
        if (!server.IsMariaDb || server.Value("SELECT COUNT(*) > 1000 FROM mysql.gtid_slave_pos") != "1")
            return;
        try
        {
            Run("STOP REPLICA SQL_THREAD");
            server.Execute("SET GLOBAL gtid_slave_pos = @@gtid_slave_pos");
        }
        finally
        {
            Start();
        }
    }

    /// <summary>Without a final copy, the relay log can hold the only copy of acknowledged transactions.</summary>
    public void ApplyReceived()
    {
        // A hook that was killed in PrunePositions has left only the receiver running.
        if (!IsToPrimary && Status().GetValueOrDefault("Replica_SQL_Running") == "No" && Peer != "" && ApplierError == "")
            Start();
        string? received = null;
        while (Status() is var status && status.GetValueOrDefault("Replica_SQL_Running") == "Yes")
        {
            if (server.Reaches(received ??= status[server.IsMariaDb ? "Gtid_IO_Pos" : "Retrieved_Gtid_Set"]))
                return;
        }
    }

    public void Remove()
    {
        Stop();
        Run("RESET REPLICA ALL");
    }

    /// <summary>Waits until the server has these transactions, for as long as the channel works.</summary>
    public void Await(string gtids, CancellationToken killed = default)
    {
        while (!server.Reaches(gtids))
        {
            killed.ThrowIfCancellationRequested();
            AssertRunning();
        }
    }

    public void AssertRunning()
    {
        if (Problem is string problem)
            throw new HookException($"{server.Name} does not replicate: {problem}");
    }

    private static List<(string Name, object Value)> OptionsOf(Session replica, string data)
    {
        List<(string, object)> options = [];
        if (!replica.IsMariaDb)
            replica.Read(
                Connection,
                row => options.AddRange(Enumerable.Range(0, row.FieldCount).Select(at => (row.GetName(at), row[at])))
            );
        else if (ToPrimary(replica).Status() is { Count: > 0 } status)
        {
            string[] texts = ["Host", "User", "SSL_Cert", "SSL_Key", "SSL_Cipher", "SSL_Crl", "SSL_Crlpath"];
            decimal Number(string column) => decimal.Parse(status[column], CultureInfo.InvariantCulture);
            options =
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
        return options;
    }

    private void Create(IEnumerable<(string Name, string Value)> options)
    {
        Remove();
        string List(string prefix) =>
            string.Join(", ", options.Select(one => $"{one.Name.Replace("SOURCE_", prefix)} = {one.Value}"));
        if (server.IsMariaDb)
        {
            // The position lacks the server's own transactions. A new copy's log must name it, for those that will follow it.
            string position = server.Executed;
            server.Execute("SET GLOBAL gtid_slave_pos = ?", position);
            if (position != "" && server.Global("gtid_binlog_state") == "")
                server.Execute("SET GLOBAL gtid_binlog_state = ?", position);
            server.Execute($"CHANGE MASTER TO {List("MASTER_")}, MASTER_USE_GTID = slave_pos FOR CHANNEL '{name}'");
        }
        else
            server.Execute($"CHANGE REPLICATION SOURCE TO {List("SOURCE_")}, SOURCE_AUTO_POSITION = 1 FOR CHANNEL '{name}'");
        Start();
        Waiting.Until(
            () => Status() is var status && (status["Last_IO_Error"] != "" || HasConnected(status)),
            TimeSpan.FromMinutes(2),
            $"{server.Name} has not connected for replication"
        );

        // MariaDB checks the position after the login, and names its log only then.
        bool HasConnected(Dictionary<string, string> status) =>
            status["Replica_IO_Running"] is "No"
            || (status["Replica_IO_Running"] is "Yes" && (!server.IsMariaDb || status["Source_Log_File"] != ""));
    }

    private void Run(string statement)
    {
        if (Exists)
            server.Execute($"{statement} FOR CHANNEL '{name}'");
    }
}
