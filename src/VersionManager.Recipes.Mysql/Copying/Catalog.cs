using System.Globalization;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Lists a server's tables.</summary>
internal static class Catalog
{
    public const string TableName = "CONCAT(table_schema, '.', table_name)";

    /// <summary>The end of a current row in a system-versioned table of MariaDB.</summary>
    public const string EndOf1011 = "'2038-01-19 03:14:07.999999'",
        EndOf118 = "'2106-02-07 06:28:15.999999'";
    public const string OfUsers = "NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";
    public const string UserTables = $"{Tables} AND table_schema {OfUsers}";

    /// <summary>All but logs, help, statistics and the state of replication.</summary>
    public const string SystemTables = $"""
        {Tables} AND table_schema IN ('mysql', 'sys')
            AND table_name NOT RLIKE '^(help|innodb|slave|replication|ndb|gtid)_|^(general_log|slow_log|transaction_registry)$'
        """;

    private const string Tables =
        "SELECT table_schema, table_name FROM information_schema.tables "
        + "WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE')";

    /// <summary>An estimate in bytes.</summary>
    public static long Size(Session server) =>
        long.Parse(
            server.Value(
                "SELECT IFNULL(SUM(data_length + index_length), 0) FROM information_schema.tables "
                    + $"WHERE table_schema {OfUsers} {InvokerViews.Skip}"
            ),
            CultureInfo.InvariantCulture
        );
}
