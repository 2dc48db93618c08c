using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>
/// A number that changes whenever a definition in one database does. It is a sum over the blocks of all catalogs, so only written
/// blocks are read again.
/// </summary>
internal sealed class CatalogVersion
{
    /// <summary>Stands for all blocks of a file.</summary>
    public const uint AllBlocks = uint.MaxValue;

    /// <summary>Stands for the files of all catalogs.</summary>
    public const uint AllFiles = 0;

    // Beyond this, a scan of the catalog is quicker.
    private const int MostBlocks = 64;

    private static readonly Lazy<string> ListCatalogs = new(() => File.ReadAllText(Options.SqlFile("catalog-versions")));

    // By file. The query is empty for a catalog that holds no definitions.
    private Dictionary<uint, string> _queries = [];

    /// <summary>By file and block.</summary>
    public Dictionary<uint, Dictionary<uint, long>> Sums { get; set; } = [];

    /// <summary>The written blocks of the files that may be catalogs.</summary>
    public Dictionary<uint, HashSet<uint>> Stale { get; set; } = [];

    /// <summary>Counts the writes to other files. Those of a template have no digests.</summary>
    public long OtherWrites { get; set; }

    public void Add(uint file, uint block)
    {
        Stale.TryAdd(file, []);
        Stale[file].Add(Stale[file].Count < MostBlocks ? block : AllBlocks);
    }

    /// <summary>Asks for a session only if there is something to read. It must not have an older snapshot.</summary>
    public long Read(Func<Session> session)
    {
        if (Stale.ContainsKey(AllFiles))
            Sums.Clear();
        if (Sums.Count == 0 || Stale.Count > 0)
            Refresh(session());
        return Sums.Values.SelectMany(blocks => blocks.Values).Aggregate(0L, (total, sum) => unchecked(total + sum));
    }

    private static string Query(uint file, string rows, HashSet<uint>? blocks)
    {
        // A row takes at least 28 bytes.
        string filter = blocks is null
            ? ""
            : $"""
                AND t.ctid = ANY (ARRAY(SELECT (b, n)::text::tid
                    FROM unnest(ARRAY[{string.Join(
                    ',',
                    blocks
                )}]) b, generate_series(1, current_setting('block_size')::int / 28) n))
                """;
        return $"SELECT {file}::bigint, * FROM ({rows} {filter}) found";
    }

    private void Refresh(Session session)
    {
        const string HasRows = """
            SELECT EXISTS (SELECT FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't') OR EXISTS (TABLE pg_largeobject)
            """;
        // The number of earlier writes is unknown.
        if (Sums.Count == 0 && session.Value<bool>(HasRows))
            OtherWrites = Random.Shared.NextInt64(1, long.MaxValue / 2);
        if (_queries.Count == 0 || (!Stale.Keys.All(_queries.ContainsKey) && IsRewritten(session)))
            _queries = session.Query(ListCatalogs.Value, row => ((uint)row.GetInt64(0), row.GetString(1))).ToDictionary();
        // Null blocks mean the whole file.
        Dictionary<uint, HashSet<uint>?> due = _queries
            .Keys.Where(file => _queries[file] != "" && (Stale.ContainsKey(file) || !Sums.ContainsKey(file)))
            .ToDictionary(file => file, file => Sums.ContainsKey(file) && !Stale[file].Contains(AllBlocks) ? Stale[file] : null);
        List<(uint File, uint Block, long Sum)> found = due.Count == 0 ? [] : ReadSums(session, due);

        Sums = Sums.Where(file => _queries.ContainsKey(file.Key)).ToDictionary();
        foreach ((uint file, HashSet<uint>? blocks) in due)
            Sums[file] = blocks is null ? [] : Sums[file].Where(block => !blocks.Contains(block.Key)).ToDictionary();
        found.ForEach(row => Sums[row.File][row.Block] = row.Sum);
        OtherWrites += Stale.Keys.Count(file => !_queries.ContainsKey(file));
        Stale.Clear();
    }

    private bool IsRewritten(Session session) =>
        !session
            .Query($"SELECT file FROM ({ListCatalogs.Value}) c (file)", row => (uint)row.GetInt64(0))
            .All(_queries.ContainsKey);

    private List<(uint File, uint Block, long Sum)> ReadSums(Session session, Dictionary<uint, HashSet<uint>?> due) =>
        session.Query(
            $"""
            WITH ignored AS MATERIALIZED (SELECT oid FROM pg_namespace WHERE nspname ~ '^(pg_toast|pg_temp_|vmproxy_cutover$)')
            SELECT file, (place::text::point)[0]::bigint, sum(hash >> 12)::bigint
            FROM ({string.Join(" UNION ALL ", due.Select(file => Query(file.Key, _queries[file.Key], file.Value)))})
                hashes (file, place, hash)
            GROUP BY 1, 2
            """,
            row => ((uint)row.GetInt64(0), (uint)row.GetInt64(1), row.GetInt64(2))
        );
}
