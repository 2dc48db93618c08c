using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>One server's objects, by kind and name. It holds password hashes, so only names may leave it.</summary>
internal sealed class Definitions
{
    // Logs, help, statistics and the state of replication belong to one server.
    private const string SystemTables = """
        SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema = ? AND table_type <> 'VIEW'
            AND table_name NOT RLIKE '^(help|innodb|slave|replication|ndb|gtid)_|^(column|index|table)_stats$'
            AND table_name NOT IN ('general_log', 'slow_log', 'transaction_registry', 'sys_config')
        """;

    // Every other column of t.* is compared. These hold times, a state that the final copy sets, or another column's content.
    private static readonly HashSet<string> Ignored = new(StringComparer.OrdinalIgnoreCase)
    {
        "created",
        "modified",
        "last_altered",
        "last_executed",
        "status",
        "originator",
        "timestamp",
        "grantor",
        "show_create_routine_priv",
        "password_last_changed",
        "body_utf8",
    };

    // A program that was created in a batch of statements keeps its semicolon, and its copy does not.
    private static readonly string[] Bodies = ["ROUTINE_DEFINITION", "ACTION_STATEMENT", "EVENT_DEFINITION", "body"];

    private readonly Dictionary<string, List<(string Exact, string[] Printed)>> _objects = [];
    private readonly Dictionary<(string Schema, string Name), string> _tableTypes = [];
    private readonly List<(string[] Column, string Type)> _inexactDefaults = [];

    /// <summary>What the server has that no query here describes, each as "OBJECT: REASON".</summary>
    public List<string> Unknown { get; } = [];

    /// <summary>The tables, with their schemas, whose rows are part of the catalog.</summary>
    public static HashSet<string> Sources { get; } =
    ["mysql.event", .. ObjectKind.OfMysql.Concat(ObjectKind.OfMariaDb).Select(kind => kind.Source)];

    public static Definitions Read(Session server)
    {
        var definitions = new Definitions();
        foreach (ObjectKind kind in VerifierDialect.Of(server).Kinds)
            definitions.ReadKind(server, kind);
        definitions.ReadDefaults(server);
        definitions.ReadOtherTables(server);
        return definitions;
    }

    public void Add(string name, string exact, params string[] printed) =>
        (_objects.GetValueOrDefault(name) ?? (_objects[name] = [])).Add((exact, printed));

    /// <summary>The objects that differ. Those that differ only in printed text have both texts, in sorted order.</summary>
    public IEnumerable<(string Name, string? Wordings)> Differences(Definitions other)
    {
        foreach (string name in _objects.Keys.Union(other._objects.Keys))
        {
            if (Describe(name, text => text) == other.Describe(name, text => text))
                continue;
            string[] texts = [Describe(name, PrintedSql.Normalize), other.Describe(name, PrintedSql.Normalize)];
            if (Describe(name, _ => "") != other.Describe(name, _ => ""))
                yield return (name, null);
            else if (texts[0] != texts[1])
                yield return (name, string.Join('\n', texts.Order(StringComparer.Ordinal)));
        }
    }

    private string Describe(string name, Func<string, string> print) =>
        string.Join(
            '\n',
            (_objects.GetValueOrDefault(name) ?? [])
                .Select(row => string.Join('\0', row.Printed.Select(print).Prepend(row.Exact)))
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    private void ReadKind(Session server, ObjectKind kind)
    {
        int names = kind.Name.Split(',').Length;
        int first = names + kind.Printed.Length;
        (int At, bool IsBody)[]? compared = null;
        server.Read($"SELECT {string.Join(", ", [kind.Name, .. kind.Printed, kind.Exact])} FROM {kind.From}", AddRow);

        void AddRow(MySqlDataReader row)
        {
            compared ??=
            [
                .. from at in Enumerable.Range(first, row.FieldCount - first)
                where !Ignored.Contains(row.GetName(at)) && !kind.Printed.Contains(row.GetName(at))
                select (at, Bodies.Contains(row.GetName(at))),
            ];
            string[] head = [.. Enumerable.Range(0, first).Select(at => Session.Text(row[at]))];
            if (kind.Source == "information_schema.tables")
                _tableTypes[(head[0], head[1])] = Session.Text(row["table_type"]);
            // The series derive other types for a view's columns from the same text.
            if (kind.Noun == "column" && _tableTypes.GetValueOrDefault((head[0], head[1])) == "VIEW")
                return;
            if (kind.Noun == "column" && Session.Text(row[ObjectKind.DefaultAs]) is [_, ..] type)
                _inexactDefaults.Add((head[..names], type));
            IEnumerable<string> exact =
                from field in compared
                let text = Session.Text(row[field.At])
                select field.IsBody ? text.TrimEnd(';', ' ', '\t', '\r', '\n') : text;
            Add($"{kind.Noun} {string.Join('.', head[..names])}", string.Join('\0', head[..names].Concat(exact)), head[names..]);
        }
    }

    private void ReadDefaults(Session server)
    {
        foreach (IGrouping<string, string[]> columns in _inexactDefaults.GroupBy(one => one.Type, one => one.Column))
        {
            string Format(string value) => $"CONCAT('0x', HEX(CAST(CAST({value} AS {columns.Key}) AS BINARY)))";
            foreach (
                (string schema, string table, string column, string value) in FloatDefaults.Evaluate(server, columns, Format)
            )
                Add($"column {schema}.{table}.{column}", value);
        }
    }

    private void ReadOtherTables(Session server)
    {
        const string Options = "CONCAT_WS(',', minimum_value, maximum_value, start_value, increment, cache_size, cycle_option)";
        foreach (((string schema, string name), string type) in _tableTypes)
        {
            if (type == "SEQUENCE")
                Add(
                    $"sequence {schema}.{name}",
                    server.ValueUnlessAltered($"SELECT {Options} FROM {Session.Identifier(schema, name)}")
                );
            else if (type is not ("BASE TABLE" or "SYSTEM VERSIONED" or "VIEW" or "TEMPORARY"))
                Unknown.Add($"{schema}.{name}: the content of a table of the unknown type {type}");
        }
        foreach (string[] table in server.Rows($"{SystemTables}; {SystemTables}", "mysql", "sys"))
        {
            string name = string.Join('.', table);
            if (!Sources.Contains(name) && MayHaveRows(server, table))
                Unknown.Add($"{name}: the rows of an unknown table in a system schema");
        }
    }

    private static bool MayHaveRows(Session server, string[] table)
    {
        try
        {
            return server.ValueUnlessAltered($"SELECT 1 FROM {Session.Identifier(table)} LIMIT 1") != "";
        }
        catch (HookException error) when (error.InnerException is MySqlException { SqlState: not null })
        {
            // Earlier series can leave tables behind that this one cannot open.
            return true;
        }
    }
}
