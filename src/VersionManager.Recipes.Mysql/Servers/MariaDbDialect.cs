namespace VersionManager.Recipes.Mysql.Servers;

internal sealed class MariaDbDialect : Dialect
{
    // It leaves out the identity and state that only MariaDB has.
    private const string Variables = """
        SELECT * FROM (SELECT LOWER(variable_name) variable_name, variable_value FROM information_schema.global_variables) v
        WHERE variable_name
            NOT RLIKE '^(gtid_.*_(pos|state)|version_.*|wsrep_.*|server_u?id|transaction_read_only|slave_exec_mode)$'
        """;

    public override string Name => "mariadb";

    public override string BackupProgram => "mariadb-backup";

    // The client insists on TLS since 11.4, and an older server has none.
    public override string LoginOption => "--skip-ssl-verify-server-cert";

    public override string SessionSettings =>
        "max_statement_time = 0, tx_read_only = 0, tx_isolation = 'REPEATABLE-READ', system_versioning_asof = DEFAULT, "
        + "check_constraint_checks = 0, group_concat_max_len = 1 << 30, "
        + "system_versioning_alter_history = KEEP, idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0";

    public override string GlobalVariables => Variables;

    public override string WriteFence => "read_only";

    public override string SessionFence => "tx_read_only";

    // A hard kill can leave a MyISAM table half repaired.
    public override string Kill => "KILL SOFT";

    public override string ReloadTls => "FLUSH LOCAL SSL";

    public override string GtidWaitFunction => "MASTER_GTID_WAIT";

    public override string CounterAlgorithm => "DEFAULT";

    // The catalog shows NULL and expressions like values.
    public override string HasConstantDefault => "column_default RLIKE '^-?[0-9]'";

    // The server keeps no samples, and no names of user variables.
    public override string IsOwnDigest => "digest_text LIKE 'SET @%net_write_timeout%'";

    public override string[] LockedEngines => ["MyISAM", "Aria", "MEMORY"];

    public override T Choose<T>(Func<T> mysql, Func<T> mariaDb) => mariaDb();

    public override string[] OptionGroups(Version version) => ["--mariadbd"];

    public override Channel NewChannel(Session server, string name) => new MariaDbChannel(server, name);

    public override string Executed(Session server) => Gtids.Latest(Logged(server, "gtid_binlog_pos"));

    public override string Lacks(Session server, string gtids) => Gtids.Except(gtids, Logged(server, "gtid_binlog_state"));

    public override bool HasPurged(Session source, Session target)
    {
        string oldest = source.PositionAt([source.Value("SHOW BINARY LOGS"), "4"]);
        return Gtids.IsBehind(target.Executed, oldest);
    }

    // If InnoDB has failed to create a table's file on a full disk, 10.11.19 cannot recover from its redo log. Error 1940 comes
    // from setting gtid_slave_pos, which truncates a table. Without a limit, the checkpoint repeats while clients write.
    public override string? CheckpointAfter(int errorNumber) =>
        errorNumber is 1005 or 1021 or 1030 or 1114 or 1940
            ? "SET STATEMENT max_statement_time = 10 FOR SET GLOBAL innodb_log_checkpoint_now = ON"
            : null;

    // A role has no host, and the server would take an empty one for '%'.
    public override string QuoteDefiner(string definer) =>
        definer.EndsWith('@') ? Session.Identifier(definer[..^1]) : base.QuoteDefiner(definer);

    // A replica can have transactions from before its binary log began.
    private static string Logged(Session server, string variable) =>
        server.Value($"SELECT CONCAT(@@{variable}, ',', @@gtid_slave_pos)");
}
