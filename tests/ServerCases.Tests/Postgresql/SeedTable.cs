namespace VersionManager.ServerCases.Postgresql;

/// <summary>A random table of the differential test: its definition, its history, and four rounds of writes.</summary>
public sealed class SeedTable
{
    // The literals mean the same under all settings. Many are equal without being identical.
    private static readonly OrderedDictionary<string, string[]> Types = new()
    {
        ["int"] = ["1", "2", "-2147483648"],
        ["text"] = ["'NULL'", @"E'a\\b\n\\.'", "''", "chr(8364)"],
        ["numeric"] = ["1.0", "1.00", "1", "'NaN'"],
        ["numeric(6, 2)"] = ["1", "2.5"],
        ["float8"] = ["'0'", "'-0'", "'0.1234567890123456'", "'Infinity'"],
        ["float4[]"] = ["ARRAY['0', NULL]", "ARRAY['-0', NULL]", "ARRAY['1.2345678']"],
        ["interval"] = ["'P1D'", "'PT24H'", "'P-1DT2H'", "'P-1Y-2M3DT-4H'"],
        ["citext"] = ["'Bob'", "'bob'", "'BOB'"],
        ["citext[]"] = ["ARRAY['Bob']", "ARRAY['bob']"],
        ["text[]"] = ["ARRAY[NULL]", "ARRAY['NULL']", "ARRAY['a', NULL, '']"],
        ["bpchar"] = ["'a'", "'a  '"],
        ["jsonb"] = ["'[1.0]'", "'[1.00]'", "'null'"],
        ["json"] = ["'[1,  2]'", "'[1,2]'"],
        ["xml"] = ["xmlparse(content 'a<b/>')", "xmlparse(content '<a/>')"],
        ["bytea"] = ["decode('005c27ff', 'hex')", "''"],
        ["date"] = ["'2026-02-01'", "'2026-01-02'", "'infinity'"],
        ["timestamptz"] = ["'2026-03-29 01:30:00.5+00'", "'1900-01-01 00:00+05:45'"],
        ["money"] = ["1.5", "-1000"],
        ["numrange"] = ["numrange(1.0, 2)", "numrange(1.00, 2)"],
        ["amount"] = ["1.0", "1.00"],
        ["pair"] = ["ROW('a', 1.0)", "ROW('a', 1.00)", "ROW(NULL, NULL)"],
        ["caseless"] = ["'Ann'", "'ann'"],
        ["mood"] = ["'sad'", "'glad'"],
    };

    private readonly Random _random;
    private readonly string _name;
    private readonly string[] _types;
    private readonly string _columns;

    public SeedTable(Random random, string name)
    {
        (_random, _name) = (random, name);
        _types = [.. Enumerable.Range(0, random.Next(3) + 1).Select(_ => AnyType())];
        _columns = string.Join(", ", _types.Select((_, index) => $"c{index}"));
        Setup = string.Join('\n', Define());
        Rounds = [.. Enumerable.Range(0, 4).Select(_ => string.Join('\n', Write()))];
    }

    public string Setup { get; }

    public string[] Rounds { get; }

    private IEnumerable<string> Define()
    {
        string kind = _random.Choose("keyless", "keyless", "keyless", "serial", "identity", "full", "unlogged", "partitioned");
        List<string> columns = [.. _types.Select((type, index) => $"c{index} {type}")];
        if (kind != "keyless")
            columns.Add(
                $"id {(kind == "identity" ? "bigint GENERATED ALWAYS AS IDENTITY (INCREMENT 7)" : "serial")} PRIMARY KEY"
            );
        // A column before the others shifts their numbers in a dump.
        bool hadFirst = _random.Next(3) == 0;
        if (hadFirst)
            columns.Insert(0, "gone text DEFAULT 'old'");
        if (_random.Next(4) == 0)
            columns.Add("missing bool GENERATED ALWAYS AS (c0 IS NULL) STORED");

        yield return $"CREATE {(kind == "unlogged" ? "UNLOGGED " : "")}TABLE {_name} ({string.Join(", ", columns)})";
        yield return kind == "partitioned" ? "PARTITION BY HASH (id);" : ";";
        for (int part = 0; kind == "partitioned" && part < 2; part++)
            yield return $"CREATE TABLE {_name}_{part} PARTITION OF {_name} FOR VALUES WITH (MODULUS 2, REMAINDER {part});";
        if (kind == "full")
            yield return $"ALTER TABLE {_name} REPLICA IDENTITY FULL;";
        if (_types[0] is not ("json" or "xml") && _random.Next(2) != 0)
            yield return $"CREATE INDEX ON {_name} (c0);";
        for (int row = 0; row < 6; row++)
            yield return Insert();
        for (int step = _random.Next(4); step > 0; step--)
            yield return Migrate(step) + Insert();
        if (hadFirst)
            yield return $"ALTER TABLE {_name} DROP gone;";
        yield return $"CREATE MATERIALIZED VIEW {_name}_view AS TABLE {_name} WITH {(_random.Next(4) == 0 ? "NO " : "")}DATA;";
    }

    // Leaves traces in the rows: values of dropped columns, and defaults that only the catalog has.
    private string Migrate(int step)
    {
        string type = AnyType();
        string alter = $"ALTER TABLE {_name}";
        return _random.Next(4) switch
        {
            0 => $"{alter} ADD h{step} {type} DEFAULT {Row(type)};",
            1 => $"{alter} ADD h{step} {type} DEFAULT {Row(type)}; {Insert()} {alter} DROP h{step};",
            2 => $"{alter} ADD h{step} int DEFAULT {step}; {Insert()} {alter} ALTER h{step} TYPE bigint;",
            _ => $"{alter} ADD h{step} varchar(9) DEFAULT 'short'; {Insert()} {alter} ALTER h{step} TYPE text;",
        };
    }

    private IEnumerable<string> Write()
    {
        if (_random.Next(12) == 0)
            yield return $"TRUNCATE {_name};";
        yield return $"DELETE FROM {_name} t WHERE {AnyRow()};";
        yield return $"UPDATE {_name} t SET ({_columns}) = ROW({Row(_types)}) WHERE {AnyRow()};";
        if (_random.Next(3) == 0)
            yield return $"REFRESH MATERIALIZED VIEW {_name}_view;";
        for (int row = 0; row < 3; row++)
            yield return Insert();
    }

    // The text of a row tells apart the values that the operator does not.
    private string AnyRow() =>
        $"t::text COLLATE \"C\" = (SELECT u::text COLLATE \"C\" FROM {_name} u ORDER BY 1 OFFSET {_random.Next(5)} LIMIT 1)";

    private string AnyType() => _random.Choose([.. Types.Keys]);

    private string Insert() => $"INSERT INTO {_name} ({_columns}) VALUES ({Row(_types)});";

    private string Row(params string[] types) =>
        string.Join(
            ", ",
            types.Select(type => $"CAST({(_random.Next(8) == 0 ? "NULL" : _random.Choose(Types[type]))} AS {type})")
        );
}
