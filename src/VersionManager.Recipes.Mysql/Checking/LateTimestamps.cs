using System.Diagnostics;
using MySqlConnector;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>Finds the TIMESTAMP values that MariaDB 11.8 has and 10.11 cannot hold, before a full copy fails on them.</summary>
internal static class LateTimestamps
{
    public static readonly Rule TimestampOutOfRange = Rule.Refusal(
        "{target} cannot hold a TIMESTAMP after 2038-01-19 03:14:07 UTC: {values}.",
        "Change all such values, or make their columns DATETIME."
    );

    // The copy finds a value that the search has not reached.
    private const int SearchSeconds = 10;

    public static Finding[] Check(string target, IEnumerable<string> values) => TimestampOutOfRange.IfAny(values, target);

    /// <summary>Describes one value of each table. It begins with the tables that are known to differ.</summary>
    public static List<string> Find(ServerPair servers)
    {
        if (servers.Target.Version.Major != 10 || servers.Source.Version.Major == 10)
            return [];
        List<string> different = Ledger.Load(servers).Differences;
        long start = Stopwatch.GetTimestamp();
        return
        [
            .. Structures
                .Read(servers.Source, convertsJson: false)
                .OrderBy(one => (!different.Contains($"{one.Table}"), one.Size))
                .TakeWhile(_ => Stopwatch.GetElapsedTime(start).TotalSeconds < SearchSeconds)
                .Select(one => FindIn(servers.Source, one.Table))
                .OfType<string>(),
        ];
    }

    private static string? FindIn(Session server, Table table)
    {
        Column[] columns = Array.FindAll(table.Columns, column => column is { Type: "timestamp", IsVirtual: false });
        if (columns is [])
            return null;
        IEnumerable<string> cases = columns.Select(column =>
            $"WHEN {column.Name} > {Catalog.EndOf1011} THEN CONCAT({Session.Literal(column.Name)}, ' is ', {column.Name})"
        );
        string late = $"CASE {string.Join(' ', cases)} END";
        string query = $"SELECT {RowDifference.Values(table)}, {late} {table.From($"{late} IS NOT NULL")} LIMIT 1";
        try
        {
            List<string[]> rows = server.Rows($"SET STATEMENT max_statement_time = {SearchSeconds} FOR {query}");
            return rows is [string[] row] ? $"{row[^1]} in {RowDifference.Name(table, row)}" : null;
        }
        catch (HookException error) when (error.InnerException is MySqlException { Number: 1049 or 1054 or 1146 or 1176 or 1969 })
        {
            // The table was altered, or the time is over.
            return null;
        }
    }
}
