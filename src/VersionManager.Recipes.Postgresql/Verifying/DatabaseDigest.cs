using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>The digests of one database's tables on one server, and the session that reads them.</summary>
internal sealed class DatabaseDigest(uint oid, Func<Session> connect, ServerState state, string folder) : IDisposable
{
    private static readonly Lazy<string> ListTables = new(() => File.ReadAllText(Options.SqlFile("list-tables")));
    private Session? _session;
    private HashSet<uint>? _knownFiles;
    private bool _hasSequences;

    public uint Oid => oid;

    /// <summary>Whether <see cref="Tables"/> is known.</summary>
    public bool IsListed => _knownFiles is not null;

    public CatalogVersion Catalog => state.CatalogOf(oid);

    public Session Session => _session ??= connect();

    /// <summary>By <see cref="Table.Key"/>.</summary>
    public IReadOnlyDictionary<string, TableDigest> Tables { get; private set; } = new Dictionary<string, TableDigest>();

    /// <summary>Another session in this database, which the caller disposes.</summary>
    public Session Connect() => connect();

    /// <summary>Reads the catalog if it may have changed, and the stale blocks. Then it removes them from the set.</summary>
    public void Refresh(WriteSet stale)
    {
        ILookup<uint, long> blocks = stale.Writes.Where(w => w.Database == oid).ToLookup(w => w.File, w => (long)w.Block);
        if (_knownFiles is null || blocks.Any(file => !_knownFiles.Contains(file.Key) || file.Contains(BlockWrite.All)))
            List();
        foreach (TableDigest table in blocks.Count == 0 ? [] : Tables.Values)
        {
            if (blocks[table.Table.File].Contains(BlockWrite.All) || blocks[table.Table.Oid].Contains(BlockWrite.All))
                table.Invalidate();
            else if (blocks.Contains(table.Table.File))
                table.ReadAgain(Session, blocks[table.Table.File]);
        }
        foreach (BlockWrite write in stale.Writes.Where(write => write.Database == oid && !_knownFiles!.Contains(write.File)))
            Catalog.Add(write.File, write.Block);
        if (blocks.Count > 0)
            stale.Remove(write => write.Database == oid);
    }

    /// <summary>Updates the tables' sizes, without waiting for a locked one.</summary>
    public void Measure()
    {
        Dictionary<uint, long> sizes = Session
            .Query(
                """
                SELECT oid::bigint, coalesce(CASE WHEN oid IN (SELECT relation FROM pg_locks WHERE mode = 'AccessExclusiveLock')
                    THEN relpages * 8192::bigint ELSE pg_table_size(oid) END, 0)
                FROM pg_class
                WHERE relkind IN ('r', 'm') AND relpersistence <> 't' AND (oid >= 16384 OR relname ~ '^pg_largeobject')
                """,
                row => ((uint)row.GetInt64(0), row.GetInt64(1))
            )
            .ToDictionary();
        foreach (TableDigest table in Tables.Values)
            table.Bytes = sizes.GetValueOrDefault(table.Table.Oid);
    }

    /// <summary>The name and the last value of each sequence.</summary>
    public List<(string Name, string Value)> Sequences() =>
        _hasSequences
            ? Session.Query(
                """
                SELECT textsend(nspname || '.' || relname), concat(pg_sequence_last_value(seqrelid))
                FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid JOIN pg_namespace n ON n.oid = relnamespace
                WHERE relpersistence <> 't' AND nspname <> 'vmproxy_cutover'
                """,
                row => (Session.Name(row, 0), row.GetString(1))
            )
            : [];

    /// <summary>Drops what is known of the tables, after the server's state has been cleared.</summary>
    public void Forget() => (Tables, _knownFiles) = (new Dictionary<string, TableDigest>(), null);

    /// <summary>Closes the session. The next use opens another.</summary>
    public void Dispose()
    {
        _session?.Dispose();
        _session = null;
    }

    private void List()
    {
        List<Table> relations = Session.Query(ListTables.Value, Table.Read);
        Dictionary<string, TableDigest> before = Tables.Values.ToDictionary(table => SumsFile(table.Table));
        Dictionary<string, TableDigest> after = [];
        foreach (Table table in relations.Where(relation => relation.IsCompared))
        {
            string file = SumsFile(table);
            state.Tables.TryAdd(file, new TableState { Indexes = table.Indexes });
            after[file] = before.GetValueOrDefault(file) ?? new(table, state.Tables[file], new(Path.Join(folder, file)));
            after[file].Table = table;
        }
        foreach (string file in state.Tables.Keys.Where(file => file.StartsWith($"{oid}.", StringComparison.Ordinal)).ToList())
        {
            if (!after.ContainsKey(file) && state.Tables.Remove(file))
                File.Delete(Path.Join(folder, file));
        }
        Tables = after.Values.ToDictionary(table => table.Table.Key);
        if (before.Count == 0)
            Measure();
        _knownFiles = [.. relations.Select(relation => relation.File)];
        _hasSequences = relations.Any(relation => relation.Kind == 'S');
    }

    private string SumsFile(Table table) => $"{oid}.{table.Oid}.{table.File}.{table.Columns}";
}
