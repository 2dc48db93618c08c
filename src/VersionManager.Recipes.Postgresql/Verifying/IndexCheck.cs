using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>Checks the indexes of the target's tables against their rows, and rebuilds a damaged one.</summary>
internal sealed class IndexCheck : IDisposable
{
    /// <summary>Replication waits for a rebuild, so only a small table gets one in place of a check.</summary>
    private const long RebuiltBytes = 8 << 20;

    /// <summary>Counting an index's entries reads the blocks that are not all-visible, in random order.</summary>
    private const long UnvacuumedBytes = 1 << 30;

    private readonly Session _session;
    private readonly bool _hasAmcheck;

    public IndexCheck(Session session)
    {
        _session = session;
        session.Execute(
            $"RESET lock_timeout; RESET effective_io_concurrency; {File.ReadAllText(Options.SqlFile("check-indexes"))}"
        );
        _hasAmcheck = session.Value<bool>("SELECT EXISTS (SELECT FROM pg_available_extensions WHERE name = 'amcheck')");
        // Creating the extension would change the user's database.
        if (_hasAmcheck)
            session.Execute(
                """
                CREATE FUNCTION pg_temp.check_index(regclass, boolean) RETURNS void LANGUAGE c STRICT
                AS '$libdir/amcheck', 'bt_index_check'
                """
            );
    }

    /// <summary>The indexes whose catalog rows have changed. One that was switched off meanwhile has missed writes.</summary>
    /// <param name="before">An earlier value of <see cref="Table.Indexes"/>.</param>
    /// <param name="now">Its present value.</param>
    public static HashSet<string> Altered(string before, string now)
    {
        string[] known = before.Split(' ');
        return before == now ? [] : [.. now.Split(' ').Except(known).Select(OidOf).Intersect(known.Select(OidOf))];
    }

    public static bool IsAltered(TableDigest table) => Altered(table.State.Indexes, table.Table.Indexes).Count > 0;

    /// <summary>Returns the indexes that were damaged or altered, and have been rebuilt.</summary>
    /// <param name="table">A table of the target.</param>
    /// <param name="isUpgraded">Whether a physical copy has just compared or rebuilt the indexes that have no check.</param>
    public List<string> Run(TableDigest table, bool isUpgraded)
    {
        Table described = table.Table;
        HashSet<string> altered = Altered(table.State.Indexes, described.Indexes);
        (List<string> repaired, List<string> skipped) = ([], []);
        // With thousands of tables, even one query for each takes seconds.
        List<(string Oid, string Name, bool IsBtree)> indexes = altered.Count == 0 && NeedsNoCheck(table) ? [] : List(described);
        bool hasOthers = indexes.Exists(index => index.IsBtree && !table.UnchangedIndexes.ContainsKey(index.Oid));
        HashSet<string> miscounted = hasOthers ? Miscounted(described, skipped) : [];
        foreach ((string oid, string name, bool isBtree) in indexes)
        {
            bool canCheck = isBtree && _hasAmcheck;
            bool isDamaged = altered.Contains(oid) || miscounted.Contains(oid);
            try
            {
                isDamaged = isDamaged || (canCheck && !PassesAmcheck(table, oid));
                if (isDamaged || (!canCheck && !isUpgraded && table.Bytes <= RebuiltBytes && described.Oid >= 16384))
                    _session.Execute($"DO $$BEGIN EXECUTE format('REINDEX INDEX %s', {oid}::regclass); END$$");
                else if (!canCheck && !isUpgraded)
                    skipped.Add($"index {name}: {(isBtree ? "amcheck is not installed" : "no check exists for its type")}");
                if (isDamaged)
                    repaired.Add($"index {name}");
            }
            // Its expression needs a search path, or it has just been dropped. A failed repair is an error.
            catch (SqlException error) when (error.State.StartsWith("42", StringComparison.Ordinal) && !isDamaged)
            {
                skipped.Add($"index {name}: {error.Message}");
            }
        }
        (table.State.Indexes, table.State.UncheckedIndexes) = (described.Indexes, skipped);
        table.UnchangedIndexes.Clear();
        table.State.IndexesCheckedAt = TimeProvider.System.GetUtcNow();
        return repaired;
    }

    public void Dispose() => _session.Dispose();

    private static string OidOf(string entry) => entry.Split(':')[0];

    private static bool NeedsNoCheck(TableDigest table) =>
        table
            .Table.Indexes.Split(' ')
            .All(entry => table.UnchangedIndexes.TryGetValue(OidOf(entry), out bool checksOrder) && !checksOrder);

    private bool PassesAmcheck(TableDigest table, string oid)
    {
        bool isUnchanged = table.UnchangedIndexes.TryGetValue(oid, out bool checksOrder);
        return (isUnchanged && !checksOrder) || _session.Value<bool>($"SELECT pg_temp.passes_amcheck({oid}, {!isUnchanged})");
    }

    private List<(string Oid, string Name, bool IsBtree)> List(Table table) =>
        _session.Query(
            $"""
            SELECT indexrelid::text, textsend(nspname || '.' || relname), amname = 'btree'
            FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_namespace n ON n.oid = relnamespace
                JOIN pg_am a ON a.oid = relam
            WHERE indrelid = {table.Oid} AND indisvalid AND indisready
            """,
            row => (row.GetString(0), Session.Name(row, 1), row.GetBoolean(2))
        );

    private HashSet<string> Miscounted(Table table, List<string> skipped)
    {
        string reason = "more than 1 GB of it has changed since its last vacuum";
        try
        {
            _session.Execute("BEGIN ISOLATION LEVEL REPEATABLE READ");
            string unvacuumed = $"SELECT (relpages - relallvisible) * 8192::bigint FROM pg_class WHERE oid = {table.Oid}";
            if (_session.Value<bool>($"SELECT ({unvacuumed}) > {UnvacuumedBytes} IS NOT TRUE"))
                return [.. _session.Query($"SELECT pg_temp.miscounted_indexes({table.Oid})::text", row => row.GetString(0))];
        }
        // An expression needs a search path, or a migration has just changed the table.
        catch (SqlException error) when (error.State[..2] is "42" or "40")
        {
            reason = error.Message;
        }
        finally
        {
            _session.Execute("ROLLBACK");
        }
        skipped.Add($"extra index entries of {table.Name}: {reason}");
        return [];
    }
}
