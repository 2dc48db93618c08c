using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>A table's structure, and the queries that compare it.</summary>
/// <param name="Schema">Not quoted.</param>
/// <param name="Name">Not quoted.</param>
/// <param name="Columns">All of them, in the order of the binary log.</param>
/// <param name="Index">The unique index that finds its rows, or nothing.</param>
/// <param name="Key">The columns that describe a row of the binary log. Several rows can have the same values.</param>
/// <param name="Ordered">How many of those, from the first, divide the table into ranges.</param>
internal sealed record Table(string Schema, string Name, Column[] Columns, string Index, int[] Key, int Ordered)
{
    /// <summary>The types of its secondary indexes, such as BTREE.</summary>
    public string[] IndexTypes { get; init; } = [];

    /// <summary>The columns of each secondary index whose entries a query can read without the rows.</summary>
    public Dictionary<string, int[]> Covering { get; init; } = [];

    /// <summary>The tables that foreign keys change when a row is deleted. The binary log lacks those changes.</summary>
    public string[] OnDelete { get; init; } = [];

    /// <summary>Those that they change with a row's key.</summary>
    public string[] OnNewKey { get; init; } = [];

    /// <summary>Those that they may change with any update.</summary>
    public string[] OnUpdate { get; init; } = [];

    /// <summary>Whether the operator accepts that a logical copy changes values in JSON documents.</summary>
    public bool ConvertsJson { get; init; }

    /// <summary>As in information_schema.tables.table_type.</summary>
    public string? Kind { get; init; }

    /// <summary>Whether a snapshot also sees later writes, as with MyISAM or a sequence.</summary>
    public bool IsVolatile { get; init; }

    public string Id() => Session.Identifier(Schema, Name);

    public override string ToString() => $"{Schema}.{Name}";

    public bool IsLike(Table other) =>
        Columns.SequenceEqual(other.Columns) && Index == other.Index && ConvertsJson == other.ConvertsJson;

    /// <summary>Selects a <see cref="Digest"/>.</summary>
    public string DigestOf(string rows)
    {
        IEnumerable<string> sizes = Stored().Select(column => column.Size()).OfType<string>().Append($"{8 * Columns.Length}");
        return $"SELECT COUNT(*), IFNULL(SUM({Hash()}), 0), IFNULL(SUM({string.Join(" + ", sizes)}), 0) {From(rows)}";
    }

    /// <summary>Selects whether the covering indexes have the values of the rows. Null if there is none.</summary>
    public string? IndexesMatch()
    {
        int[] primary = Index == "PRIMARY" && Ordered == Key.Length ? Key : [];
        string Sum(int[] columns) =>
            $"SUM(CRC32(CONCAT_WS(',', {string.Join(", ", columns.Union(primary).Select(at => Columns[at].Exact()))})))";
        IEnumerable<string> entries = Covering.Select(index =>
            $"(SELECT {Sum(index.Value)} FROM {Id()} FORCE INDEX ({Session.Identifier(index.Key)}))"
        );
        return Covering.Count == 0
            ? null
            : $"SELECT CONCAT_WS(',', {string.Join(", ", entries)}) = "
                + $"(SELECT CONCAT_WS(',', {string.Join(", ", Covering.Values.Select(Sum))}) FROM {Id()} USE INDEX ())";
    }

    /// <summary>Selects each row's hash, and then the argument of <see cref="Locate"/>.</summary>
    public string RowsOf(string rows) =>
        $"SELECT {Hash()}, {string.Join(", ", Key.Select(at => Columns[at].Hex()))} {From(rows)}";

    public string Locate(string[] key) =>
        string.Join(" AND ", key.Select((value, at) => $"{Columns[Key[at]].Name} <=> {Literal(key, at)}"));

    /// <summary>Selects the upper bound of the next range, or nothing if fewer rows remain.</summary>
    public string BoundAfter(string[]? bound, long rows)
    {
        Column[] key = [.. Key[..Ordered].Select(at => Columns[at])];
        return $"SELECT {string.Join(", ", key.Select(column => column.Hex()))} {From(Between(bound, null))} "
            + $"ORDER BY {string.Join(", ", key.Select(column => column.Name))} LIMIT 1 OFFSET {rows - 1}";
    }

    /// <summary>The condition for the rows above one bound and up to another. Null is the table's start or end.</summary>
    public string Between(string[]? low, string[]? high) =>
        $"{(low is null ? "TRUE" : Beyond(low, ">", ">", 0))} AND {(high is null ? "TRUE" : Beyond(high, "<", "<=", 0))}";

    // MySQL uses no index for a comparison of tuples.
    private string Beyond(string[] bound, string inner, string last, int at)
    {
        (string name, string value) = (Columns[Key[at]].Name, Literal(bound, at));
        return at == bound.Length - 1
            ? $"{name} {last} {value}"
            : $"({name} {inner} {value} OR {name} = {value} AND {Beyond(bound, inner, last, at + 1)})";
    }

    private string Literal(string[] key, int at) => Columns[Key[at]].Literal(Convert.FromHexString(key[at]));

    private IEnumerable<Column> Stored() => Columns.Where(column => !column.IsVirtual);

    // SHA-1 is the quickest hash that a server in FIPS mode has.
    public string Hash()
    {
        IEnumerable<string> values = Stored()
            .Select(column =>
                ConvertsJson && column.Type == "json" ? $"IFNULL(JSON_LENGTH({column.Name}), 'N')" : column.Exact()
            );
        string row = $"CONCAT_WS(',', {string.Join(", ", values.Prepend("_binary ''"))})";
        return $"CAST(CONV(LEFT(SHA1({row}), 16), 16, 10) AS UNSIGNED)";
    }

    public string From(string rows) =>
        $"FROM {Id()} {(Kind == "SYSTEM VERSIONED" ? "FOR SYSTEM_TIME ALL " : "")}"
        + $"{(Index == "" ? "USE INDEX ()" : $"FORCE INDEX ({Session.Identifier(Index)})")} WHERE {rows}";
}
