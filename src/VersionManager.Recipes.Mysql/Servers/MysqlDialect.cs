namespace VersionManager.Recipes.Mysql.Servers;

internal sealed class MysqlDialect : Dialect
{
    private const string OpenSessions = $"""
        SELECT processlist_id FROM performance_schema.variables_by_thread JOIN performance_schema.threads USING (thread_id)
        WHERE variable_name = 'sql_log_bin' AND variable_value = 'OFF' AND name = 'thread/sql/one_connection'
            AND processlist_user <> '{Server.Account}' LIMIT 1
        """;

    public override string Name => "mysql";

    public override string LoginOption => "--get-server-public-key";

    public override string SessionSettings =>
        "information_schema_stats_expiry = 0, max_execution_time = 0, sql_require_primary_key = 0, "
        + "SESSION transaction_isolation = 'REPEATABLE-READ', SESSION transaction_read_only = 0 "
        + "/*!80400 , restrict_fk_on_non_standard_key = 0 */";

    public override string GlobalVariables => "SELECT * FROM performance_schema.global_variables WHERE TRUE";

    public override string WriteFence => "super_read_only";

    public override string ReloadTls => "ALTER INSTANCE RELOAD TLS";

    public override string GtidWaitFunction => "WAIT_FOR_EXECUTED_GTID_SET";

    public override string CounterAlgorithm => "INPLACE";

    public override string IsOwnDigest => "query_sample_text LIKE '%@vmproxy%'";

    public override T Choose<T>(Func<T> mysql, Func<T> mariaDb) => mysql();

    public override string[] OptionGroups(Version version) => ["--show", "mysqld", "server", $"mysqld-{version.ToString(2)}"];

    public override Channel NewChannel(Session server, string name) => new MysqlChannel(server, name);

    public override string Executed(Session server) => server.Global("gtid_executed");

    public override string Lacks(Session server, string gtids) =>
        server.Value("SELECT GTID_SUBTRACT(?, @@GLOBAL.gtid_executed)", gtids);

    public override bool HasPurged(Session source, Session target) => target.Lacks(source.Global("gtid_purged")) != "";

    public override string ShowLogStatus(Session server) =>
        server.Version.Minor == 0 ? base.ShowLogStatus(server) : "SHOW BINARY LOG STATUS";

    public override Dictionary<string, string> Persisted(Session server) =>
        server.Pairs("SELECT * FROM performance_schema.persisted_variables");

    public override List<string> UnloggedSessions(Session server) => server.Column(OpenSessions);

    public override void WriteBehindFence(Session server, Action write)
    {
        // read_only stays on, and the server has no clients.
        server.Execute("SET GLOBAL super_read_only = OFF");
        try
        {
            write();
        }
        finally
        {
            server.Execute("SET GLOBAL super_read_only = ON");
        }
    }

    public override string InWritableSchema(Session server, string schema, string statement)
    {
        const string IsReadOnly = "SELECT options <> '' FROM information_schema.schemata_extensions WHERE schema_name = ?";
        string access = $"ALTER SCHEMA {Session.Identifier(schema)} READ ONLY =";
        return $"{access} 0; {statement}; {access} {server.Value(IsReadOnly, schema)}";
    }
}
