using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>What the digests of a table say.</summary>
internal enum Verdict
{
    Equal,

    /// <summary>One server has not been read yet.</summary>
    Unread,

    /// <summary>It has not been seen at the same position on both servers.</summary>
    Busy,

    OtherRows,

    /// <summary>The table is missing on one server, or has other columns or indexes.</summary>
    OtherDefinition,

    /// <summary>The servers have different versions of the extension that owns it.</summary>
    OtherExtension,

    /// <summary>The operator has accepted that it differs.</summary>
    Accepted,
}

/// <summary>One table on both servers.</summary>
/// <param name="Database">The source's name for its database.</param>
/// <param name="Table">Its description on the source, or else on the target.</param>
/// <param name="Verdict">What the digests say. While clients write, a difference may be one of position.</param>
/// <param name="Digest">The source's.</param>
/// <param name="Bytes">Its size on the source.</param>
internal sealed record Comparison(string Database, Table Table, Verdict Verdict, Digest Digest = default, long Bytes = 0)
{
    public string Name => $"{Table.Name} of database {Database}";

    public bool Differs => Verdict is Verdict.OtherRows or Verdict.OtherDefinition;

    /// <summary>A null table is missing on that server, and a null digest is unread.</summary>
    public static Verdict Judge(Table? source, Digest? original, Table? target, Digest? copy)
    {
        bool isOfExtension = source?.IsOfExtension ?? target?.IsOfExtension ?? false;
        if (source is null || target is null || source.Columns != target.Columns)
            return isOfExtension ? Verdict.OtherExtension : Verdict.OtherDefinition;
        // The catalog's own indexes differ between versions too.
        if (source.IndexNames != target.IndexNames && !isOfExtension && source.Oid >= 16384)
            return Verdict.OtherDefinition;
        return original is null || copy is null ? Verdict.Unread
            : original == copy ? Verdict.Equal
            : Verdict.OtherRows;
    }

    /// <summary>Whether the pause can copy all of one database's different tables again, within a limit in bytes.</summary>
    public static bool CanRepair(IReadOnlyCollection<Comparison> different, long limit) =>
        different.All(table => table is { Verdict: Verdict.OtherRows, Table.IsRepairable: true })
        && different.Sum(table => table.Bytes) <= limit;

    /// <summary>The tables that the pause would copy, in the databases where they exceed a limit in megabytes.</summary>
    public static string[] Oversized(IEnumerable<Comparison> tables, int limit) =>
        [
            .. tables
                .Where(table => table.Table is { IsStreamed: false, IsRepairable: true })
                .GroupBy(table => table.Database)
                .Where(database => database.Sum(table => table.Bytes) >> 20 > limit)
                .SelectMany(database => database.OrderByDescending(table => table.Bytes).Select(table => table.Name)),
        ];

    /// <summary>Sums up for the operator. Before the pause, the coverage is that of the streamed tables.</summary>
    public static Evidence Summarize(string method, IReadOnlyCollection<Comparison> tables, bool isPaused)
    {
        Comparison[] due = [.. tables.Where(table => isPaused || table.Table.IsStreamed)];
        Comparison[] equal = [.. due.Where(table => table.Verdict == Verdict.Equal)];
        double coverage = due.Length == 0 ? 1 : equal.Sum(table => table.Bytes + 1d) / due.Sum(table => table.Bytes + 1d);
        return new(method, equal.Length, equal.Sum(table => table.Digest.Rows), equal.Sum(table => table.Bytes), coverage)
        {
            Differences = [.. due.Where(table => table.Differs).Select(table => table.Name).Order(StringComparer.Ordinal)],
            NotCompared =
            [
                .. from table in tables
                let reason = table.Omission(isPaused)
                where reason is not null
                orderby table.Bytes descending
                select $"{table.Name}: {reason}",
            ],
        };
    }

    private string? Omission(bool isPaused) =>
        !isPaused && !Table.IsStreamed
            ? Bytes > 8192 || Digest.Rows > 0
                ? "it is copied and compared in the pause of a switch"
                : null
            : Verdict switch
            {
                Verdict.Unread => "it has not been read yet",
                Verdict.Busy => "it was busy; it is compared again, at the latest in the pause",
                Verdict.OtherExtension => "the other version of its extension defines it differently",
                Verdict.Accepted => "it differs, and POSTGRES_ACCEPT_CHANGES names it",
                _ => Table.Omitted.Length > 0 ? $"each server computes {Table.Omitted} itself" : null,
            };
}
