using System.Globalization;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Lists a server's tables.</summary>
internal static class Catalog
{
    public const string TableName = "CONCAT(table_schema, '.', table_name)";
    public const string OfUsers = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
    public const string UserTables = $"{Tables} AND table_schema {OfUsers}";

    /// <summary>All but logs, help, statistics and the state of replication.</summary>
    public const string SystemTables = $"""
        {Tables} AND table_schema IN ('mysql', 'sys')
            AND table_name NOT RLIKE '^(help_|innodb_|slave_|replication_|ndb_|(gtid_executed|general_log|slow_log)$)'
        """;

    private const string Tables =
        "SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'BASE TABLE'";

    /// <summary>An estimate in bytes.</summary>
    public static long Size(Session server) =>
        long.Parse(
            server.Value(
                $"SELECT IFNULL(SUM(data_length + index_length), 0) FROM information_schema.tables WHERE table_schema {OfUsers}"
            ),
            CultureInfo.InvariantCulture
        );
}
