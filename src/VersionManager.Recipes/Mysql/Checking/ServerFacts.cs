using System.Runtime.CompilerServices;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>What one server has or lacks, whatever the other version is.</summary>
internal sealed record ServerFacts(
    string Name,
    Dictionary<string, string> Variables,
    List<string> BlindSpots,
    List<string> FilteredSchemas,
    Dictionary<string, List<string>> Found
)
{
    public const string ExternalFiles = "SELECT path FROM information_schema.innodb_datafiles WHERE path LIKE '/%'";
    private const string UserTables =
        $"SELECT {Catalog.TableName} FROM information_schema.tables WHERE table_schema {Catalog.OfUsers}";

    public static readonly Rule RequiredSettings = Rule.Refusal("{server} needs these settings: {settings}.");
    public static readonly Rule InstrumentsOff = Rule.Refusal(
        "To notice writes to a stale version, {server} needs these on: {instruments}."
    );
    public static readonly Rule BinaryLogFilter = Unsupported("Binary log filters");
    public static readonly Rule OtherEngine = Unsupported("Tables outside InnoDB");
    public static readonly Rule QuotedSchemaName = Unsupported("Quotes and backslashes in a schema's name");
    public static readonly Rule TlsFileName = Unsupported("TLS files in the data directory, other than NAME.pem,");
    public static readonly Rule StopwordTable = Unsupported("Full-text stopword tables");
    public static readonly Rule EncryptedTable = Unsupported("Encrypted tables");
    public static readonly Rule GeneralTablespace = Unsupported("General tablespaces");
    public static readonly Rule ExternalDataFile = Unsupported("Files outside the data directory");
    public static readonly Rule ResourceGroup = Unsupported("Resource groups");
    public static readonly Rule ReplicationFilter = Unsupported("Replication filters");
    public static readonly Rule NamedChannel = Unsupported("Group Replication and named channels");
    public static readonly Rule ChannelOptions = Unsupported(
        "Channels that are delayed, check privileges or keys, ignore servers, fail over, or lack SOURCE_AUTO_POSITION"
    );

    private static readonly (string Name, string Value)[] Required =
    [
        ("gtid_mode", "ON"),
        ("log_bin", "1"),
        ("log_replica_updates", "1"),
        ("binlog_format", "ROW"),
        ("performance_schema", "1"),
        ("show_gipk_in_create_table_and_information_schema", "1"),
        ("replica_skip_errors", "OFF"),
    ];

    private static readonly Probe[] Probes =
    [
        new(OtherEngine, $"{UserTables} AND engine <> 'InnoDB'"),
        // mysqldump escapes them twice.
        new(
            QuotedSchemaName,
            "SELECT schema_name FROM information_schema.schemata WHERE HEX(schema_name) RLIKE '^(..)*(22|27|5C)'"
        ),
        new(
            TlsFileName,
            """
            SELECT variable_value FROM performance_schema.global_variables
            WHERE variable_name RLIKE '^ssl_(ca|cert|key|crl)(path)?$'
                AND REPLACE(variable_value, @@datadir, '') NOT RLIKE '^(/.*|[^/]+[.]pem|)$'
            """
        ),
        new(StopwordTable, "SELECT @@innodb_ft_server_stopword_table AS name HAVING name <> ''"),
        new(EncryptedTable, $"{UserTables} AND create_options LIKE '%ENCRYPTION=_Y%'"),
        new(
            GeneralTablespace,
            "SELECT name FROM information_schema.innodb_tablespaces WHERE space_type = 'General' AND name <> 'mysql'"
        ),
        new(ExternalDataFile, ExternalFiles),
        new(
            ResourceGroup,
            "SELECT resource_group_name FROM information_schema.resource_groups WHERE resource_group_name NOT RLIKE '^(USR|SYS)_'"
        ),
        new(
            ReplicationFilter,
            "SELECT filter_name FROM performance_schema.replication_applier_filters WHERE filter_rule <> '' "
                + "UNION SELECT filter_name FROM performance_schema.replication_applier_global_filters WHERE filter_rule <> ''"
        ),
        new(NamedChannel, $"SELECT channel_name FROM mysql.slave_master_info WHERE channel_name NOT IN ('', '{Server.Account}')"),
        new(
            ChannelOptions,
            """
            SELECT host FROM mysql.slave_master_info JOIN mysql.slave_relay_log_info USING (channel_name)
            WHERE host <> '' AND (sql_delay OR privilege_checks_username IS NOT NULL OR ignored_server_ids <> '0'
                OR require_table_primary_key_check <> 'STREAM' OR source_connection_auto_failover OR NOT enabled_auto_position)
            """
        ),
    ];

    public static ServerFacts Observe(Session server, bool isSource)
    {
        List<string[]> status = server.Rows(Privileges.Is80(server) ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
        return new(
            server.Name,
            Required.ToDictionary(one => one.Name, one => server.Global(one.Name)),
            server.Column(Observer.BlindSpots),
            [.. status.SelectMany(row => row[2..4]).Where(schemas => schemas != "")],
            // The target's own tables and channels will be replaced.
            Probe.Observe(Probes.Where(probe => isSource || probe.Rule == ReplicationFilter), query => server.Column(query))
        );
    }

    public Finding[] Check() =>
        [
            .. RequiredSettings.IfAny(
                Required.Where(one => Variables[one.Name] != one.Value).Select(one => $"{one.Name} = {one.Value}"),
                Name
            ),
            .. InstrumentsOff.IfAny(BlindSpots, Name),
            .. BinaryLogFilter.IfAny(FilteredSchemas),
            .. Probes.SelectMany(probe => probe.Check(Found)),
        ];

    private static Rule Unsupported(string what, [CallerMemberName] string id = "") =>
        Rule.Refusal(what + " are not supported: {names}.", null, id);
}
