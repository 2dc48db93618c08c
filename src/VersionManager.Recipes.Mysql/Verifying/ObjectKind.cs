using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>A query for one kind of object in the catalog. An object can have several rows, also from several queries.</summary>
/// <param name="Noun">Precedes an object's name in messages.</param>
/// <param name="From">A table with the alias t, and a condition.</param>
/// <param name="Name">The columns that name an object.</param>
/// <param name="Exact">What must be equal.</param>
internal sealed record ObjectKind(string Noun, string From, string Name, string Exact = "t.*")
{
    /// <summary>The alias of a value that says how a default must be read, if the catalog shows it inexactly.</summary>
    public const string DefaultAs = "default_as";

    private const string Clients = $"user <> '{Server.Account}'";
    private const string OfUsers = $"table_schema {Catalog.OfUsers}";
    private const string Custom = "definer NOT IN ('mysql.sys@localhost', 'mariadb.sys@localhost')";
    private const string Access = "CAST(JSON_VALUE(priv, '$.access') AS UNSIGNED)";
    private const string Table = "table_schema, table_name";

    // MariaDB 11.8 shows these defaults in hexadecimal, and 10.11 as text that can lose bytes.
    private const string IsBinary =
        "((data_type LIKE '%binary' OR collation_name <=> 'binary') AND column_default RLIKE '^x?''')";

    private static readonly ObjectKind[] OfBoth =
    [
        new("grant", "mysql.db t", "user, host, db"),
        new("grant", "mysql.tables_priv t", "user, host, db, table_name"),
        new("grant", "mysql.columns_priv t", "user, host, db, table_name"),
        new("grant", "mysql.procs_priv t", "user, host, db, LOWER(routine_name)", "routine_type, proc_priv & 7"),
        new("proxy grant", "mysql.proxies_priv t", "user, host"),
        new("installed plugin", "mysql.plugin t", "name"),
        new("loadable function", "mysql.func t", "name"),
        new("server", "mysql.servers t", "server_name", "host, db, username, password, port, socket, wrapper, owner"),
        TimeZones("time_zone", "time_zone_id, use_leap_seconds"),
        TimeZones("time_zone_name", "time_zone_id, name"),
        TimeZones("time_zone_leap_second", "transition_time, correction"),
        TimeZones("time_zone_transition", "time_zone_id, transition_time, transition_type_id"),
        TimeZones("time_zone_transition_type", "time_zone_id, transition_type_id, `offset`, is_dst, abbreviation"),
        new("schema", $"information_schema.schemata t WHERE schema_name {Catalog.OfUsers}", "schema_name"),
        new(
            "table",
            $"information_schema.tables t WHERE {OfUsers} {InvokerViews.Skip}",
            Table,
            "table_type, engine, table_collation"
        )
        {
            // A dump states that default of Aria. A view's comment is an error message.
            Printed = ["REPLACE(create_options, 'page_checksum=1', '')", "IF(table_type = 'VIEW', '', HEX(table_comment))"],
        },
        new(
            "foreign key",
            "information_schema.referential_constraints t",
            "constraint_schema, table_name, constraint_name",
            "update_rule, delete_rule"
        ),
        new(
            "foreign key",
            $"information_schema.key_column_usage t WHERE {OfUsers} AND referenced_table_name IS NOT NULL",
            $"{Table}, constraint_name",
            "ordinal_position, LOWER(column_name), referenced_table_schema, referenced_table_name, LOWER(referenced_column_name)"
        ),
        new(
            "partition",
            $"information_schema.partitions t WHERE {OfUsers} AND partition_name IS NOT NULL",
            $"{Table}, partition_name",
            "partition_method, partition_ordinal_position, subpartition_method, subpartition_name"
        )
        {
            Printed = ["partition_expression", "subpartition_expression", "partition_description", "HEX(partition_comment)"],
        },
        new(
            "trigger",
            $"information_schema.triggers t WHERE trigger_schema <> 'sys' OR {Custom}",
            "trigger_schema, trigger_name"
        ),
        new("event", "information_schema.events t", "event_schema, event_name"),
    ];

    public static readonly ObjectKind[] OfMysql =
    [
        .. OfBoth,
        new("account", $"mysql.user t WHERE {Clients}", "user, host"),
        new("password history of", $"mysql.password_history t WHERE {Clients}", "user, host", "HEX(password)"),
        new("grant", $"mysql.global_grants t WHERE {Clients} AND priv NOT IN ({Privileges.OfOneSeries})", "user, host, priv"),
        new(
            "definer privilege of",
            $"mysql.global_grants t WHERE {Clients} AND priv IN ('SET_USER_ID', 'SET_ANY_DEFINER')",
            "user, host",
            "1"
        ),
        new("role of", "mysql.role_edges t", "to_user, to_host"),
        new("default role of", "mysql.default_roles t", "user, host"),
        new("component", "mysql.component t", "component_urn", "1"),
        new("optimizer cost", "mysql.server_cost t WHERE cost_value IS NOT NULL", "cost_name", "cost_value"),
        new("optimizer cost", "mysql.engine_cost t WHERE cost_value IS NOT NULL", "engine_name, cost_name", "cost_value"),
        // Only some versions create that one.
        new(
            "resource group",
            "information_schema.resource_groups t WHERE resource_group_name <> 'SYS_internal'",
            "resource_group_name",
            "resource_group_type"
        ),
        new("schema", $"information_schema.schemata_extensions t WHERE schema_name {Catalog.OfUsers}", "schema_name"),
        new(
            "column",
            $"information_schema.columns t WHERE {OfUsers}",
            $"{Table}, column_name",
            "ordinal_position, data_type, character_maximum_length, numeric_precision, numeric_scale, "
                + "is_nullable, collation_name, datetime_precision, srs_id, column_type LIKE '%unsigned%', "
                // DROP DEFAULT leaves this word behind.
                + "TRIM(REPLACE(extra, 'DEFAULT_GENERATED', '')), ISNULL(column_default), "
                // A TIMESTAMP's default is shown in the time zone of the session that last altered the table.
                + "IF(extra LIKE '%GENERATED%' OR data_type = 'timestamp', '', HEX(column_default)), "
                + "IF(data_type IN ('float', 'timestamp') AND column_default NOT IN ('0', '0000-00-00 00:00:00') "
                + $"AND extra NOT LIKE '%GENERATED%', 'DOUBLE', '') {DefaultAs}"
        )
        {
            Printed =
            [
                // A dump drops the other display widths of tables from before 8.0.19.
                "IF(data_type IN ('enum', 'set') OR column_type LIKE '%zerofill' OR column_type = 'tinyint(1)', column_type, '')",
                "IF(extra LIKE '%GENERATED%', column_default, '')",
                "generation_expression",
                "HEX(column_comment)",
            ],
        },
        Indexes("is_visible", "expression"),
        new("constraint", $"information_schema.table_constraints t WHERE {OfUsers}", $"{Table}, constraint_name"),
        new("check", "information_schema.check_constraints t", "constraint_schema, constraint_name", "1")
        {
            Printed = ["check_clause"],
        },
        Views($"table_schema <> 'sys' OR {Custom}"),
        new(
            "routine",
            $"information_schema.routines t WHERE routine_schema <> 'sys' OR {Custom}",
            "routine_schema, routine_name"
        ),
        new(
            "routine",
            "information_schema.parameters t WHERE specific_schema <> 'sys'",
            "specific_schema, specific_name",
            "routine_type, ordinal_position, parameter_mode, parameter_name, data_type"
        )
        {
            Printed = ["dtd_identifier", "collation_name"],
        },
        new(
            "spatial reference system",
            "information_schema.st_spatial_reference_systems t WHERE NOT organization <=> 'EPSG' AND srs_id > 0",
            "srs_id"
        ),
    ];

    /// <summary>MariaDB's upgrade replaces the views and routines of its own schemas, whoever has defined them.</summary>
    public static readonly ObjectKind[] OfMariaDb =
    [
        .. OfBoth,
        new(
            "account",
            $"mysql.global_priv t WHERE {Clients}",
            "user, host",
            "JSON_NORMALIZE(JSON_REMOVE(priv, '$.access', '$.version_id', '$.password_last_changed')), "
                // That time stands for an expired password.
                + "JSON_VALUE(priv, '$.password_last_changed') <=> '0', "
                // 10.11 has 39 privileges, and its SUPER includes those from the 31st on.
                + $"{Access} & (1 << IF({Access} & 1 << 15, 30, 39)) - 1"
        ),
        new("role of", "mysql.roles_mapping t", "user, host"),
        new(
            "column",
            $"information_schema.columns t WHERE {OfUsers} {InvokerViews.Skip}",
            $"{Table}, column_name",
            "ordinal_position, column_type, is_nullable, collation_name, extra, "
                + $"IF(column_default RLIKE '^[-0-9'']' AND NOT {IsBinary}, HEX(column_default), ISNULL(column_default)), "
                + $"CASE WHEN {IsBinary} THEN 'BINARY' "
                + $"WHEN data_type = 'float' AND column_default RLIKE '^-?[0.]*[1-9]' THEN 'DOUBLE' END {DefaultAs}"
        )
        {
            Printed = [$"IF({IsBinary}, '', column_default)", "generation_expression", "HEX(column_comment)"],
        },
        Indexes("ignored"),
        new(
            "check",
            $"information_schema.check_constraints t WHERE constraint_schema {Catalog.OfUsers}",
            "constraint_schema, table_name",
            // A column's check keeps its name when the column is renamed, but not in a dump.
            "IF(level = 'Column', '', constraint_name)"
        )
        {
            Printed = ["check_clause"],
        },
        Views(OfUsers, "algorithm"),
        new("routine", $"mysql.proc t WHERE db <> 'sys' AND (db <> 'mysql' OR {Custom})", "db, name") { Printed = ["returns"] },
    ];

    /// <summary>Values that the server prints from their parsed form, and so can word differently in a copy.</summary>
    public string[] Printed { get; init; } = [];

    /// <summary>The table that it reads, with its schema.</summary>
    public string Source => From.Split(' ')[0];

    private static ObjectKind TimeZones(string table, string columns) =>
        new("table", $"mysql.{table} t", $"'mysql.{table}'", $"COUNT(*), SUM(CRC32(CONCAT_WS(',', {columns})))");

    private static ObjectKind Indexes(string visibility, params string[] printed) =>
        new(
            "index",
            $"information_schema.statistics t WHERE {OfUsers}",
            $"{Table}, index_name",
            $"non_unique, seq_in_index, column_name, sub_part, index_type, collation <=> 'D', {visibility}"
        )
        {
            Printed = ["HEX(index_comment)", .. printed],
        };

    private static ObjectKind Views(string condition, params string[] printed) =>
        new("view", $"information_schema.views t WHERE {condition}", Table, "definer, security_type, check_option")
        {
            Printed = ["view_definition", "collation_connection", .. printed],
        };
}
