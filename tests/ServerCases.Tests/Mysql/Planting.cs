namespace VersionManager.ServerCases.Mysql;

/// <summary>A seed's table, a statement that changes, deletes or adds a row, and a query that shows the result.</summary>
public sealed record Planting(int Seed, string Create, string Plant, string Read)
{
    // A key's columns, their values for row i, and the index.
    private static readonly (string Columns, string Values, string Index)[] Keys =
    [
        ("k int", "i - 20", ", PRIMARY KEY (k)"),
        ("k bigint unsigned, l varchar(9) CHARSET latin1", "~0 - i % 3, CONCAT(_latin1 x'e9', i)", ", PRIMARY KEY (k, l)"),
        ("k binary(17)", "UNHEX(MD5(i))", ", PRIMARY KEY (k)"),
        ("k datetime(3), l enum('b', 'a')", "'2020-01-01' + INTERVAL i * 1.001 SECOND, 1 + i % 2", ", PRIMARY KEY (k, l)"),
        ("k decimal(14, 3) NOT NULL", "(i - 20) / 8", ", UNIQUE (k)"),
        ("k char(80) COLLATE utf8mb4_bin", "CONCAT(_utf8mb4 x'f09f9880', i)", ", PRIMARY KEY (k DESC)"),
        ("k text", "CONCAT(i, REPEAT('x', 30))", ", PRIMARY KEY (k(12))"),
        ("k int", "i % 7", ""),
    ];

    private static readonly string[] Changes =
    [
        "f = 1.2345679",
        "d = 0.10000000000000002e0",
        "b = x'00ff00'",
        "j = JSON_ARRAY(i, 2)",
        "g = POINT(i, 1.0000000000000002e0)",
        "s = 'A'",
        "s = 'a '",
        "s = '', t = 'a'",
        "t = NULL",
        "t = NULL, u = ''",
    ];

    public static Planting Of(int seed)
    {
        var random = new Random(seed);
        int rows = seed % 5 == 0 ? 25000 : random.Next(1, 50);
        (string columns, string values, string index) = Keys[random.Next(Keys.Length)];
        (string table, int row) = ($"plant.s{seed}", random.Next(1, rows + 1));
        return new(
            seed,
            $"""
            SET cte_max_recursion_depth = 99999;
            CREATE TABLE {table} ({columns}, i int, f float, d double, b blob, j json, g geometry, s varchar(9), t varchar(9),
                u varchar(9), KEY (i){index});
            {Insert(1, rows)}
            """,
            random.Next(3) switch
            {
                0 => $"UPDATE {table} SET {Changes[random.Next(Changes.Length)]} WHERE i = {row};",
                1 => $"DELETE FROM {table} WHERE i = {row};",
                _ => Insert(rows + 1, rows + 1),
            },
            $"""
            SELECT COUNT(*) FROM {table};
            SELECT i, f + 0e0, d, HEX(b), j, HEX(g), HEX(s), t, u FROM {table} WHERE i IN ({row}, {rows + 1});
            """
        );

        string Insert(int first, int last) =>
            $"""
                INSERT {table} WITH RECURSIVE n (i) AS (SELECT {first} UNION ALL SELECT i + 1 FROM n WHERE i < {last})
                SELECT {values}, i, 1.2345678, 0.1e0, x'00ff', JSON_ARRAY(i, 1), POINT(i, 1), 'a', '', NULL FROM n;
                """;
    }
}
