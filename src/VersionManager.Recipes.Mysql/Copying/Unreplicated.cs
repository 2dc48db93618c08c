using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>
/// Copies what replication leaves out. Inserts that were rolled back advance only the source's auto-increment counters, and a
/// replica disables the events that it receives.
/// </summary>
internal static class Unreplicated
{
    private const string Counters =
        $"SELECT table_schema, table_name, auto_increment, table_type FROM information_schema.tables "
        + $"WHERE table_schema {Catalog.OfUsers}";
    private const string Sequence = "SEQUENCE";
    private const string Events = """
        SELECT event_schema, event_name,
            CASE status WHEN 'ENABLED' THEN 'ENABLE' WHEN 'DISABLED' THEN 'DISABLE' ELSE 'DISABLE ON SLAVE' END,
            definer, character_set_client, collation_connection
        FROM information_schema.events
        """;

    public static void Copy(Session source, Session target)
    {
        (string[] Row, string Present)[] tables = [.. Compare(source, target, $"{Counters} {InvokerViews.Skip}")];
        // Concurrent statements can log a sequence's values out of order. SETVAL never goes back.
        foreach (
            string name in tables.Where(table => table.Row[3] == Sequence).Select(table => Session.Identifier(table.Row[..2]))
        )
        {
            string[] next = source.Rows($"SELECT next_not_cached_value, cycle_count FROM {name}")[0];
            target.Execute($"DO SETVAL({name}, {next[0]}, 0, {next[1]})");
        }
        string[][] lower = [.. tables.Where(table => IsLower(table.Present, table.Row[2])).Select(table => table.Row)];
        Execute(target, [.. lower.Select(row => RaiseCounter(target, row[..2], row[2]))]);
        foreach (string[] row in lower)
        {
            if (
                target.Rows($"{Counters} AND table_schema = ? AND table_name = ?", row[..2]) is [string[] now]
                && IsLower(now[2], row[2])
            )
                throw new HookException(
                    $"The AUTO_INCREMENT counter of {row[0]}.{row[1]} would go back from {row[2]} to {now[2]}."
                );
        }
        CopyEvents(source, target);
    }

    /// <summary>Restores the defaults that a full copy has rounded.</summary>
    public static void CopyFloatDefaults(Session source, Session target)
    {
        List<(string Schema, string Table, string Column, string Value)> originals = FloatDefaults.Read(source);
        if (originals is [])
            return;
        IEnumerable<string> statements =
            from exact in originals
            join copied in FloatDefaults.Read(target)
                on (exact.Schema, exact.Table, exact.Column) equals (copied.Schema, copied.Table, copied.Column)
            group (exact, IsChanged: exact.Value != copied.Value) by (exact.Schema, exact.Table) into table
            where table.Any(column => column.IsChanged)
            let alter = $"ALTER TABLE {Session.Identifier(table.Key.Schema, table.Key.Table)} "
                + string.Join(", ", table.Select(column => SetDefault(column.exact.Column, column.exact.Value)))
            select target.Dialect.InWritableSchema(target, table.Key.Schema, alter);
        Execute(target, [.. statements]);
    }

    public static void CopyEvents(Session source, Session target) =>
        Execute(target, [.. Compare(source, target, Events).Select(found => AlterEvent(target, found.Row))]);

    /// <summary>Clauses for ALTER TABLE, each with its comma, that keep it from rounding defaults.</summary>
    public static string KeepDefaults(Session server, string[] table) =>
        string.Concat(FloatDefaults.Read(server, table).Select(one => $"{SetDefault(one.Column, one.Value)}, "));

    private static bool IsLower(string present, string wanted) =>
        UInt128.TryParse(wanted, out UInt128 next) && next > (UInt128.TryParse(present, out UInt128 has) ? has : 1);

    private static string RaiseCounter(Session target, string[] table, string next) =>
        $"ALTER TABLE {Session.Identifier(table)} AUTO_INCREMENT = {next}, "
        + $"{KeepDefaults(target, table)}ALGORITHM = {target.Dialect.CounterAlgorithm}";

    private static string SetDefault(string column, string value) =>
        $"ALTER {Session.Identifier(column)} SET DEFAULT {Session.Literal(value)}";

    private static void Execute(Session target, List<string> statements)
    {
        if (statements.Count > 0)
            target.Dialect.WriteBehindFence(target, () => statements.ForEach(statement => target.Execute(statement)));
    }

    // ALTER EVENT also stores the session's user and character set.
    private static string AlterEvent(Session target, string[] row)
    {
        string definer = target.Dialect.QuoteDefiner(row[3]);
        return $"""
            SET character_set_client = {Session.Literal(row[4])}, collation_connection = {Session.Literal(row[5])};
            ALTER DEFINER = {definer} EVENT {Session.Identifier(row[..2])} {row[2]};
            SET NAMES utf8mb4
            """;
    }

    // The source's rows whose third value differs on the target, and its sequences.
    private static IEnumerable<(string[] Row, string Present)> Compare(Session source, Session target, string query)
    {
        List<string[]> wanted = [],
            present = [];
        Concurrently.Run(() => wanted = source.Rows(query), () => present = target.Rows(query));
        return from row in wanted
            join other in present on (row[0], row[1]) equals (other[0], other[1])
            where row[2] != other[2] || row[3] == Sequence
            select (row, other[2]);
    }
}
