namespace VersionManager.ServerCases.Postgresql;

public enum PlantedDifference
{
    ChangedRow,
    MissingRow,
    ExtraRow,
    MissingIndexEntry,
    ExtraIndexEntry,
}

/// <summary>A seed's table, and the one difference that it plants in a copy of it. Needs busy.sql.</summary>
public sealed class Planting
{
    // Each is the smallest change of its type. Some leave the value equal to the old one.
    private static readonly string[] Changes =
    [
        "n = n + 1",
        "wide = wide # (1::int8 << 40)",
        "body = body || ' '",
        "body = NULL",
        "price = round(price, 3)",
        "at = at + '1 microsecond'",
        "flag = NOT flag",
        "raw = raw || '\\x00'",
        "tags = tags || ''::text",
        "ratio = -ratio",
    ];

    private readonly bool _hasKey;
    private readonly int _row;
    private readonly int _column;

    public Planting(int seed)
    {
        var random = new Random(seed);
        Seed = seed;
        _hasKey = random.Next(3) > 0;
        _row = random.Next(11, 50);
        _column = random.Next(100);
        IsLate = IsForward || (!IsLarge && random.Next(2) == 0);
    }

    public int Seed { get; }

    /// <summary>Whether the pause cannot copy the table again.</summary>
    public bool IsLarge => Seed % 2 == 1;

    public bool IsForward => (Seed >> 1) % 2 == 0;

    /// <summary>Whether it is planted after the pre-copy has verified the table, and not before the pre-copy.</summary>
    public bool IsLate { get; }

    public PlantedDifference Kind => (PlantedDifference)((Seed >> 2) % 5);

    public int Rows => IsLarge ? 6000 : 60;

    public string Table => $"t{Seed}";

    /// <summary>The name of the switch that gets this planting.</summary>
    public string Step => $"{(IsForward ? "forward" : "back")} {(IsLarge ? "large" : "small")}";

    public string Setup =>
        $$"""
            CREATE TABLE {{Table}} AS SELECT id, 0 AS n, id::int8 AS wide, repeat(md5(id::text), 4) AS body, 1.50 AS price,
                now() AS at, true AS flag, '\x01'::bytea AS raw, '{a}'::text[] AS tags, 0::float8 AS ratio
            FROM generate_series(1, {{Rows}}) id;
            ALTER TABLE {{Table}} ALTER id SET NOT NULL, ADD {{(_hasKey ? "PRIMARY KEY" : "UNIQUE")}} (id);
            CREATE INDEX {{Table}}_wide ON {{Table}} USING {{(_column % 3 == 0 ? "hash" : "btree")}} (wide);
            {{(Kind == PlantedDifference.ExtraIndexEntry ? PartialIndex : "")}}
            INSERT INTO seeds VALUES ('{{Table}}');
            """;

    public string Script =>
        Kind switch
        {
            PlantedDifference.ChangedRow => $"UPDATE {Table} SET {Changes[_column % Changes.Length]} WHERE id = {_row};",
            PlantedDifference.MissingRow => $"DELETE FROM {Table} WHERE id = {_row};",
            PlantedDifference.ExtraRow => $"INSERT INTO {Table} (id) VALUES (99999);",
            PlantedDifference.MissingIndexEntry => SetReady("wide", false) + InsertAgain + SetReady("wide", true),
            // The pause checks only the indexes whose catalog rows have changed.
            _ => $"SET test.indexes_all = on; {InsertAgain} RESET test.indexes_all; {(IsLate ? SetReady("part", true) : "")}",
        };

    /// <summary>What a client reads from the rows that the load leaves alone, also through the indexes.</summary>
    public string Query =>
        $"""
            SELECT md5(string_agg(t::text, '' ORDER BY id)), (SELECT id FROM {Table} WHERE wide = {_row}),
                (SELECT count(*) FROM {Table} WHERE indexed(id, {_row}))
            FROM {Table} t WHERE id > 10;
            """;

    private string PartialIndex => $"CREATE INDEX {Table}_part ON {Table} (flag) WHERE indexed(id, {_row});";

    private string InsertAgain => $"WITH d AS (DELETE FROM {Table} WHERE id = {_row} RETURNING *) INSERT INTO {Table} TABLE d;";

    /// <summary>Whether a line of a hook's evidence names the table or one of its indexes.</summary>
    public bool IsNamedIn(string line) =>
        ((string[])["", "_wide", "_part"]).Any(suffix =>
            line.Contains($"public.{Table}{suffix} of database", StringComparison.Ordinal)
        );

    private string SetReady(string index, bool isReady) =>
        $"UPDATE pg_index SET indisready = {isReady} WHERE indexrelid = '{Table}_{index}'::regclass;";
}
