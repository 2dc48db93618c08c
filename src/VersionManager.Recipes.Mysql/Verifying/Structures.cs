using System.Globalization;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Reads the structures of a server's tables, and chooses their keys.</summary>
internal static class Structures
{
    private const string Sizes = $"""
        SELECT table_schema, table_name, IFNULL(data_length, 0), table_type, engine FROM information_schema.tables
        WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') AND table_schema {Catalog.OfUsers} {InvokerViews.Skip}
        """;

    private const string Columns = $"""
        SELECT table_schema, table_name, column_name, IF(generation_expression = 'ROW END', '{Column.RowEnd}', data_type),
            column_type LIKE '%unsigned%', character_set_name, extra LIKE '%VIRTUAL GENERATED%'
        FROM information_schema.columns WHERE table_schema {Catalog.OfUsers} {InvokerViews.Skip} ORDER BY ordinal_position
        """;

    private static string Indexes(string isUsable) =>
        $"""
            SELECT table_schema, table_name, index_name, index_type, column_name,
                NOT non_unique AND nullable = '' AND {isUsable}, sub_part IS NULL AND collation = 'A',
                sub_part IS NULL AND index_type = 'BTREE' AND {isUsable} AND index_name <> 'PRIMARY'
            FROM information_schema.statistics WHERE table_schema {Catalog.OfUsers}
            ORDER BY index_name <> 'PRIMARY', 3, seq_in_index
            """;

    private const string ForeignKeys = """
        SELECT unique_constraint_schema, referenced_table_name, constraint_schema, table_name, unique_constraint_name,
            delete_rule IN ('CASCADE', 'SET NULL'), update_rule IN ('CASCADE', 'SET NULL')
        FROM information_schema.referential_constraints
        """;

    /// <summary>Returns each table with the server's estimate of its bytes.</summary>
    public static List<(Table Table, long Size)> Read(Session server, bool convertsJson)
    {
        ILookup<string, string[]> ByTable(string query) => server.Rows(query).ToLookup(row => Session.Identifier(row[..2]));
        string isUsable = VerifierDialect.Of(server).IsUsableIndex;
        (var columns, var indexes, var children) = (ByTable(Columns), ByTable(Indexes(isUsable)), ByTable(ForeignKeys));
        List<(Table, long)> tables = [];
        foreach (string[] row in server.Rows(Sizes))
        {
            string id = Session.Identifier(row[..2]);
            Column[] all =
            [
                .. columns[id]
                    .Select(one => new Column(Session.Identifier(one[2]), one[3], one[4] == "1", one[5], one[6] == "1")),
            ];
            if (row[3] == "SYSTEM VERSIONED" && all.All(column => column.Type != Column.RowEnd))
                all = [.. all, new("row_start", "timestamp"), new("row_end", Column.RowEnd)];
            Table table = ChooseKey(row[0], row[1], all, [.. indexes[id]]);
            bool IsOnKey(string[] key) =>
                key[4] == table.Index && indexes[id].Count(part => part[2] == key[4]) == table.Key.Length;
            table = table with
            {
                Kind = row[3],
                IsVolatile = row[3] == "SEQUENCE" || row[4] != "InnoDB",
                IndexTypes = [.. indexes[id].Where(part => part[2] != "PRIMARY").Select(part => part[3]).Distinct()],
                Covering = indexes[id]
                    .GroupBy(part => part[2], part => part[7] == "1" ? Stored(all, part[4]) : -1)
                    .Where(index => !index.Contains(-1))
                    .ToDictionary(index => index.Key, index => index.ToArray()),
                OnDelete = Reach(children[id].Where(key => key[5] == "1"), children),
                OnNewKey = Reach(children[id].Where(key => key[6] == "1"), children),
                OnUpdate = Reach(children[id].Where(key => key[6] == "1" && !IsOnKey(key)), children),
                ConvertsJson = convertsJson && all.Any(column => column.Type == "json"),
            };
            tables.Add((table, long.Parse(row[2], CultureInfo.InvariantCulture)));
        }
        return tables;
    }

    private static int Stored(Column[] columns, string name) =>
        Array.FindIndex(columns, column => column.Name == Session.Identifier(name) && !column.IsVirtual);

    private static Table ChooseKey(string schema, string name, Column[] columns, string[][] parts)
    {
        int Position(string[] part) => Stored(columns, part[4]) is >= 0 and int at && columns[at].CanLocate() ? at : -1;
        foreach (IGrouping<string, string[]> index in parts.GroupBy(part => part[2]))
        {
            if (index.Any(part => part[5] != "1") || Position(index.First()) < 0)
                continue;
            int ordered = index
                .TakeWhile(part => part[6] == "1" && Position(part) is >= 0 and int at && columns[at].IsOrdered())
                .Count();
            return new(schema, name, columns, index.Key, [.. index.Select(Position).Where(at => at >= 0)], ordered);
        }
        IEnumerable<int> usable = Enumerable
            .Range(0, columns.Length)
            .Where(at => !columns[at].IsVirtual && columns[at].CanLocate());
        return new(schema, name, columns, "", [.. usable.Take(8)], 0);
    }

    // The children of those foreign keys, and whatever cascades from them.
    private static string[] Reach(IEnumerable<string[]> keys, ILookup<string, string[]> children)
    {
        HashSet<string> reached = [];
        for (Queue<string[]> open = new(keys); open.TryDequeue(out string[]? key); )
        {
            string child = Session.Identifier(key[2..4]);
            foreach (string[] next in reached.Add(child) ? children[child].Where(one => one[5] == "1" || one[6] == "1") : [])
                open.Enqueue(next);
        }
        return [.. reached];
    }
}
