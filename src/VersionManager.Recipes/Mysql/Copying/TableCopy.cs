using System.Security.Cryptography;
using System.Text;
using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>Copies a table's rows, and reads them back. mysqldump would round FLOAT values to six digits.</summary>
internal sealed class TableCopy(Session source, Session target, string schema, string table)
{
    private const int BatchLength = 1 << 20;
    private readonly string _name = Session.Identifier(schema, table);
    private readonly Column[] _columns =
    [
        .. source
            .Rows(
                """
                SELECT column_name, data_type FROM information_schema.columns
                WHERE table_schema = ? AND table_name = ? AND generation_expression = '' ORDER BY ordinal_position
                """,
                schema,
                table
            )
            .Select(row => new Column(Session.Identifier(row[0]), row[1])),
    ];

    // Each version has its own account for the recipe.
    private string Rows =>
        schema == "mysql" && table is "user" or "global_grants" or "password_history"
            ? $"{_name} WHERE user <> '{Server.Account}'"
            : _name;

    /// <summary>A column with values that JSON text cannot express, such as dates and decimals; or null.</summary>
    public string? FindTypedJson(int? rows = null) =>
        _columns
            .Where(column => column.Type == "json")
            .Select(column => (column.Name, Copy: $"CAST(CAST({column.Name} AS CHAR) AS JSON)"))
            .Where(json =>
                source.Value(
                    $"SELECT 1 FROM {(rows is null ? _name : $"(SELECT {json.Name} FROM {_name} LIMIT {rows}) sample")} "
                        + $"WHERE {json.Name} <> {json.Copy} OR BINARY {json.Name} <> BINARY {json.Copy} LIMIT 1"
                ) != ""
            )
            .Select(json => $"{_name}.{json.Name}")
            .FirstOrDefault();

    /// <summary>The callback gets the size of each row.</summary>
    public void Run(Action<int> onRow)
    {
        string insert = $"INSERT INTO {_name} ({string.Join(", ", _columns.Select(column => column.Name))}) VALUES ";
        var batch = new StringBuilder();
        void Flush()
        {
            if (batch.Length > 0)
                target.Execute(batch.ToString());
            batch.Clear();
        }
        target.Execute($"DELETE FROM {Rows}");
        UInt128 digest = Scan(
            source,
            row =>
            {
                batch.Append(batch.Length == 0 ? insert : ",").Append('(');
                batch.AppendJoin(',', _columns.Zip(row, (column, value) => column.Literal(value))).Append(')');
                onRow(row.Sum(value => value?.Length ?? 0));
                if (batch.Length > BatchLength)
                    Flush();
            }
        );
        Flush();
        if (Scan(target, _ => { }) != digest)
            throw new HookException($"The copy of {_name} has other rows than the original.");
    }

    // Returns a digest that does not depend on the order of the rows. JSON has its own test.
    private UInt128 Scan(Session server, Action<byte[]?[]> onRow)
    {
        // These are copied by number, and a dump of the definition can lose characters of their labels.
        Column[] read =
        [
            .. _columns,
            .. _columns.Where(one => one.Type is "enum" or "set").Select(one => one with { Type = "text" }),
        ];
        UInt128 digest = 0;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        void Add(MySqlDataReader reader)
        {
            byte[]?[] row = [.. read.Select((_, index) => reader.IsDBNull(index) ? null : (byte[])reader[index])];
            foreach (byte[]? value in row.Where((_, index) => read[index].Type != "json"))
            {
                hash.AppendData(BitConverter.GetBytes(value?.Length ?? -1));
                hash.AppendData(value ?? []);
            }
            digest += BitConverter.ToUInt128(hash.GetHashAndReset());
            onRow(row);
        }
        server.Read($"SELECT {string.Join(", ", read.Select(column => $"CAST({column.Exact} AS BINARY)"))} FROM {Rows}", Add);
        // A value above max_allowed_packet becomes NULL, with only this warning.
        return server.Rows("SHOW WARNINGS").Find(warning => warning[1] == "1301") is [_, _, string message]
            ? throw new HookException($"Cannot read {_name}: {message}")
            : digest;
    }

    private sealed record Column(string Name, string Type)
    {
        public string Exact =>
            IsOrdinal ? $"CAST({Name} AS UNSIGNED)"
            : Type == "float" ? $"CAST({Name} AS DOUBLE)"
            : Name;

        private bool IsOrdinal => Type is "enum" or "set" or "bit" or "year";

        public string Literal(byte[]? value) =>
            value is null ? "NULL"
            : IsOrdinal ? Encoding.ASCII.GetString(value)
            : $"{(Type == "json" ? "_utf8mb4" : "_binary")} x'{Convert.ToHexString(value)}'";
    }
}
