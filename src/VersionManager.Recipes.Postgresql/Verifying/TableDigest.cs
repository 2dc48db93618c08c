using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>Reads one table of one server into the digests of its blocks.</summary>
internal sealed class TableDigest(Table table, TableState state, BlockSums sums)
{
    // One statement reads at most this many blocks and about this many bytes, so that it holds its lock only briefly.
    private const int LargestChunk = 1024;
    private const long ChunkBytes = 8 << 20;

    public Table Table { get; set; } = table;

    public TableState State => state;

    /// <summary>Its last measured size, with TOAST.</summary>
    public long Bytes { get; set; }

    /// <summary>Null until all of it has been read.</summary>
    public Digest? Total => state.ReadAt is null ? null : sums.Total;

    /// <summary>Whether it has indexes, and may have rows.</summary>
    public bool HasIndexes => Table.Indexes.Length > 0 && Total?.Rows != 0;

    /// <summary>Has all of it read again before it is compared.</summary>
    public void Invalidate() => (state.ReadAt, state.Next) = (null, 0);

    public void ReadAgain(Session session, IEnumerable<long> blocks)
    {
        foreach (long[] chunk in blocks.Where(block => Total is not null || block < state.Next).Order().Chunk(LargestChunk))
            Read(session, $"unnest(''{{{string.Join(',', chunk)}}}''::bigint[])");
    }

    /// <summary>Continues a reading of all blocks with one statement, and returns how many bytes it has read.</summary>
    public long ReadNext(Session session)
    {
        long blocks = session.Value<long>(
            $"SELECT coalesce(pg_relation_size({Table.Oid}), 0) / current_setting('block_size')::bigint"
        );
        long blockBytes = Math.Max(8192, Bytes / Math.Max(1, blocks));
        long count = Math.Clamp(blocks - state.Next, 0, Math.Clamp(ChunkBytes / blockBytes, 1, LargestChunk));
        if (count > 0)
            Read(session, $"generate_series({state.Next}::bigint, {state.Next + count - 1})");
        state.Next += count;
        if (state.Next >= blocks)
        {
            sums.Truncate(blocks);
            (state.ReadAt, state.Next) = (TimeProvider.System.GetUtcNow(), 0);
        }
        return count * blockBytes;
    }

    // The cursor lets the server decode the query, which may have names in any encoding.
    private void Read(Session session, string blocks) =>
        sums.Set(
            session.Query(
                $"""
                DO $$
                DECLARE digests refcursor := 'digests';
                BEGIN
                    -- After DDL on the source, planning the query could run a role's code. The size waits for DDL in progress.
                    PERFORM pg_relation_size({Table.Oid});
                    IF EXISTS (SELECT FROM vmproxy_cutover.ddl_log WHERE command !~ '^REFRESH') THEN
                        IF NOT EXISTS (SELECT FROM pg_subscription WHERE subname = 'vmproxy_cutover') THEN
                            CALL vmproxy_cutover.assert_replicable();
                        END IF;
                    END IF;
                    OPEN digests NO SCROLL FOR EXECUTE 'WITH blocks (b) AS (SELECT {blocks}) '
                        || convert_from('\x{Convert.ToHexString(Table.Query)}', getdatabaseencoding());
                END $$;
                FETCH ALL digests;
                CLOSE digests
                """,
                row => (row.GetInt64(0), new Digest(row.GetInt64(1), row.GetInt64(2)))
            )
        );
}
