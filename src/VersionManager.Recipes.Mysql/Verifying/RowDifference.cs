namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Words how a row differs. Messages reach logs, so they show only what <see cref="Column.Shown"/> allows.</summary>
internal static class RowDifference
{
    /// <summary>Selects two values for each column: a hash, and what may be shown.</summary>
    public static string Values(Table table) =>
        string.Join(
            ", ",
            table.Columns.Select(
                (column, at) =>
                    column.IsVirtual || (table.ConvertsJson && column.Type == "json")
                        ? "'', ''"
                        : $"SHA1(CONCAT_WS(',', {column.Exact()})), {column.Shown(table.Index != "" && table.Key.Contains(at))}"
            )
        );

    /// <summary>Names a row by its key. It must have been selected with <see cref="Values"/>.</summary>
    public static string Name(Table table, string[] row)
    {
        string[] key = [.. from at in table.Key where Shown(row, at) != "" select $"{table.Columns[at].Name} = {Shown(row, at)}"];
        return key is [] ? $"a row of {table}" : $"the row of {table} with {string.Join(", ", key.Take(3))}";
    }

    public static string Shown(string[] row, int column) => row[2 * column + 1];

    /// <summary>A row is null if that version lacks it.</summary>
    public static string Describe(Table table, (string Version, string[]? Row) source, (string Version, string[]? Row) target)
    {
        if (source.Row is null || target.Row is null)
            return $"Version {(source.Row is null ? source : target).Version} lacks {Name(table, source.Row ?? target.Row!)}.";
        IEnumerable<string> columns =
            from at in Enumerable.Range(0, table.Columns.Length)
            where source.Row[2 * at] != target.Row[2 * at]
            let values = (Source: Shown(source.Row, at), Target: Shown(target.Row, at))
            select values.Source == "" || values.Target == ""
                ? $"{table.Columns[at].Name} differs"
                : $"{table.Columns[at].Name} is {values.Source} in {source.Version} and {values.Target} in {target.Version}";
        return $"In {Name(table, source.Row)}, {string.Join("; ", columns.Take(3))}.";
    }
}
