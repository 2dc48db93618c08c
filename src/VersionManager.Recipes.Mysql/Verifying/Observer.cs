using System.Globalization;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Counts of statements on the catalog, even those that are not logged, prepared or in a routine.</summary>
/// <param name="OnTables">Includes those on temporary tables, which some applications run all the time.</param>
/// <param name="OnOthers">For all other objects.</param>
internal sealed record CatalogCounters(long OnTables, long OnOthers);

/// <summary>Asks one server how far it has got, and who has written to it.</summary>
internal sealed class Observer(Session server, StateFolder state)
{
    // Replication runs under the recipe's account, and applies rows without statements. The recipe itself alters tables.
    private const string ClientWrites = $"""
        SELECT IFNULL(SUM(count_star - sum_errors), 0) FROM performance_schema.events_statements_summary_by_user_by_event_name
        WHERE count_star > 0 AND (event_name RLIKE '/sql/(insert|update|delete|replace|load|binlog)|/sp/stmt'
            OR user <> '{Server.Account}' AND (event_name RLIKE '/sql/(truncate|create|alter|drop|rename|import|grant|revoke)'
                OR sum_rows_affected > 0 AND event_name NOT LIKE '%/select'))
        """;

    private const string TableWrites = """
        SELECT object_schema, object_name, count_write FROM performance_schema.table_io_waits_summary_by_table
        WHERE count_write > 0 AND object_type = 'TABLE'
        """;

    /// <summary>Selects what is turned off in the Performance Schema, although <see cref="Seal"/> needs it.</summary>
    public const string BlindSpots = """
        SELECT name FROM performance_schema.setup_consumers WHERE name LIKE '%instrumentation' AND enabled = 'NO'
        UNION ALL SELECT name FROM performance_schema.setup_instruments
        WHERE enabled = 'NO'
            AND (name RLIKE '^statement/(sql|abstract)/' OR name LIKE 'statement/sp/%' AND VERSION() LIKE '%MariaDB%')
        """;

    // The final copy's own statements must not make the pause compare the catalogs, so they are subtracted.
    private const string CatalogStatements = $"""
        SHOW GLOBAL STATUS WHERE variable_name RLIKE '^Com_(create|alter|drop|rename|grant|revoke|(un)?install|set_password)';
        SELECT event_name, -CAST(count_star AS SIGNED) FROM performance_schema.events_statements_summary_by_user_by_event_name
        WHERE user = '{Server.Account}' AND event_name IN ('statement/sql/alter_table', 'statement/sql/alter_event')
        """;

    private readonly VerifierDialect _dialect = VerifierDialect.Of(server);

    public Version Version => server.Version;

    public Seal Seal() => new(File.GetLastWriteTimeUtc(state.Started).Ticks, server.Value(ClientWrites));

    public ViewCalls? CountViewCalls() => ViewCalls.Observe(server, state);

    public CatalogCounters Counters()
    {
        ILookup<bool, long> counts = server
            .Rows($"{CatalogStatements}; {_dialect.UncountedChanges}")
            .ToLookup(
                row => row[0].Split('_')[^1] is "table" or "index",
                row => long.Parse(row[1], CultureInfo.InvariantCulture)
            );
        return new(counts[true].Sum(), counts[false].Sum());
    }

    /// <summary>Whether a statement may be changing the catalog. MariaDB shows such changes before it logs them.</summary>
    public bool MayBeDefining() =>
        server.Column("SELECT LEFT(info, 10000) FROM information_schema.processlist WHERE info IS NOT NULL").Any(IsDefinition);

    public static bool IsDefinition(string statement)
    {
        string[] words = [.. PrintedSql.Words(statement.ToUpperInvariant())];
        if (words is ["SET", "STATEMENT", ..])
            words = [.. words.SkipWhile(word => word != "FOR").Skip(1)];
        return words
            is ["CREATE" or "ALTER" or "DROP" or "RENAME" or "GRANT" or "REVOKE", ..]
                or ["SET", "PASSWORD" or "DEFAULT", ..];
    }

    public LogPosition Position() => Parse(server.LogStatus[0]);

    /// <summary>What queries see once <see cref="Committing"/> has ended. The session must have no snapshot.</summary>
    public LogPosition Committed() => Parse(_dialect.Committed(server));

    /// <summary>The GTIDs of transactions that may be in the binary log, although queries do not see them yet.</summary>
    public string[] Committing() =>
        [
            .. from origin in _dialect.Committing(server).Split(',', StringSplitOptions.TrimEntries)
            let parts = origin.Split(':')
            from part in parts
            where part.Contains('#')
            select $"{parts[0]}:{part}",
        ];

    /// <summary>The rows written to each table, including those that were rolled back or not logged.</summary>
    public Dictionary<string, long> Writes() =>
        server
            .Rows(TableWrites)
            .ToDictionary(row => Session.Identifier(row[..2]), row => long.Parse(row[2], CultureInfo.InvariantCulture));

    private static LogPosition Parse(string[] place) => new(place[0], long.Parse(place[1], CultureInfo.InvariantCulture));
}
