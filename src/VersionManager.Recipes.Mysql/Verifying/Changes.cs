namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>What a part of the binary log has changed. Tables go by their quoted names.</summary>
/// <param name="onFull">Must empty <see cref="Rows"/>. Without it, further rows make their tables uncertain.</param>
internal sealed class Changes(Action<Changes>? onFull = null)
{
    // Bounds the memory, and the length of a query.
    private const int MostCharacters = 1 << 20;

    private static readonly string[] Harmless = ["BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "FLUSH", "ANALYZE", "XA"];

    private static readonly string[] OnAccounts =
    [
        "GRANT",
        "REVOKE",
        "CREATE USER",
        "ALTER USER",
        "RENAME USER",
        "DROP USER",
        "CREATE ROLE",
        "DROP ROLE",
        "SET PASSWORD",
        "SET DEFAULT ROLE",
    ];

    // By the statements' default schema.
    private readonly Dictionary<string, HashSet<string>> _words = [];
    private readonly HashSet<string> _wordsOfSchemaDrops = new(StringComparer.OrdinalIgnoreCase);
    private bool _isUnreadable;
    private int _characters;

    /// <summary>The conditions that select each table's changed rows, before and after the change.</summary>
    public Dictionary<string, HashSet<string>> Rows { get; } = [];

    /// <summary>How many rows each table has had written, and how many of those were inserted.</summary>
    public Dictionary<string, (long Written, long Inserted)> Counts { get; } = [];

    /// <summary>The tables with changes that <see cref="Rows"/> lacks.</summary>
    public HashSet<string> Unlocated { get; } = [];

    /// <summary>The tables that foreign keys may have changed.</summary>
    public HashSet<string> Cascaded { get; } = [];

    /// <summary>Whether rows of any table may have changed without a trace.</summary>
    public bool HidesRows { get; private set; }

    public bool MayChangeCatalog { get; private set; }

    public void AddUnreadable() => _isUnreadable = HidesRows = MayChangeCatalog = true;

    /// <summary>Notes a table whose rows change. Time zones, for one, are loaded with INSERT.</summary>
    public void AddTable(string schema, string name) =>
        MayChangeCatalog |= schema == "mysql" && Definitions.Sources.Contains($"mysql.{name}");

    public void AddStatement(string text, string defaultSchema)
    {
        // The rows of an XA transaction are logged when it is prepared.
        HidesRows |= text.StartsWith("XA COMMIT", StringComparison.OrdinalIgnoreCase);
        string first = Words(text).FirstOrDefault("").ToUpperInvariant();
        if (char.IsAsciiLetter(text.FirstOrDefault()) && Harmless.Contains(first))
            return;
        MayChangeCatalog = true;
        if (OnAccounts.Any(start => text.StartsWith(start, StringComparison.OrdinalIgnoreCase)))
            return;
        _words.TryAdd(defaultSchema, new(StringComparer.OrdinalIgnoreCase));
        string[] words = [.. Words(text).Select(word => word.ToUpperInvariant())];
        _words[defaultSchema].UnionWith(words);
        if (words.Zip(words.Skip(1)).Any(pair => pair is ("DROP", "SCHEMA" or "DATABASE")))
            _wordsOfSchemaDrops.UnionWith(words);
    }

    /// <summary>A condition is null if the row did not exist, and empty if the log has nothing to find it by.</summary>
    public void AddRow(Table table, string? before, string? after)
    {
        string id = table.Id();
        (long written, long inserted) = Counts.GetValueOrDefault(id);
        Counts[id] = (written + 1, inserted + (before is null ? 1 : 0));
        if (before is not null)
            Cascaded.UnionWith(
                after is null ? table.OnDelete
                : after != before ? table.OnNewKey
                : table.OnUpdate
            );
        foreach (string row in new[] { before, after }.OfType<string>())
        {
            if (_characters > MostCharacters && onFull is not null)
            {
                onFull(this);
                _characters = 0;
            }
            if (row == "" || _characters > MostCharacters)
                Unlocated.Add(id);
            else if ((Rows.GetValueOrDefault(id) ?? (Rows[id] = [])).Add(row))
                _characters += row.Length;
        }
    }

    /// <summary>Whether a statement may have changed the table. It must name the table, or drop its schema.</summary>
    public bool Names(Table table) =>
        (_wordsOfSchemaDrops.Count > 0 && Words(table.Schema).All(_wordsOfSchemaDrops.Contains))
        || _words.Any(said =>
            Words(table.Name).All(said.Value.Contains)
            && (said.Key.Equals(table.Schema, StringComparison.OrdinalIgnoreCase) || Words(table.Schema).All(said.Value.Contains))
        );

    /// <summary>Whether the table's structure may have changed.</summary>
    public bool MayAlter(Table table) => _isUnreadable || Names(table);

    /// <summary>Whether <see cref="Rows"/> has all changes of the table.</summary>
    public bool IsComplete(Table table) =>
        !HidesRows && !Names(table) && !Unlocated.Contains(table.Id()) && !Cascaded.Contains(table.Id());

    // Statements have the client's character set, so all characters outside ASCII count as the same word.
    private static IEnumerable<string> Words(string text)
    {
        for (int start = 0, end = 0; end <= text.Length; end++)
        {
            if (end < text.Length && (char.IsAsciiLetterOrDigit(text[end]) || text[end] == '_'))
                continue;
            if (end > start)
                yield return text[start..end];
            if (end < text.Length && !char.IsAscii(text[end]))
                yield return "?";
            start = end + 1;
        }
    }
}
