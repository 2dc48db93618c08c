using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>
/// Spares the first pass over a physical copy most of its work. pg_upgrade rewrites no table, so a block that has the same bytes
/// on both servers has the same rows. Such a block is shared: both get one placeholder for its digest, until either reads it.
/// </summary>
internal sealed class PageComparison(ServerPair servers, DigestPair pair)
{
    // Hashing a smaller table and checking its indexes takes little time.
    private const long SmallestTable = 8 << 20;

    // Unless there are more of those than this.
    private const int MostSmallTables = 1000;

    // Equal bytes do not show that both versions read them alike, so every such block is hashed.
    private const int SampleInterval = 256;

    private static readonly TimeSpan OpenTransactionTimeout = TimeSpan.FromSeconds(1);

    private readonly long _smallest = pair.Source.Tables.Count() > MostSmallTables ? 1 : SmallestTable;

    /// <summary>Both servers must have been refreshed.</summary>
    public void Run()
    {
        long bytes = pair.Source.Tables.Where(IsCompared).Sum(table => table.Bytes);
        if (bytes == 0 || RelationFiles.Open(servers, bytes, (0.9, 0.94), Track) is not { } files)
            return;
        // The commit of a transaction that is older than the tracker has its tables read in full.
        for (long start = Stopwatch.GetTimestamp(); pair.Source.HasUntrackedWrites || pair.Target.HasUntrackedWrites; )
        {
            if (Stopwatch.GetElapsedTime(start) > OpenTransactionTimeout)
                break;
            Thread.Sleep(10);
            pair.OnBoth(server => server.Refresh());
        }
        Track();
        // From here on, a write is either in the files, or the next refresh gets it from the WAL.
        Concurrently.Run(() => servers.Source.Execute("CHECKPOINT"), () => servers.Target.Execute("CHECKPOINT"));
        Dictionary<TableDigest, Relation[]> originals = [],
            copies = [];
        Concurrently.Run(() => originals = Describe(pair.Source), () => copies = Describe(pair.Target));
        (TableDigest Source, TableDigest Target)[] tables =
        [
            .. from databases in pair.Source.Databases.Zip(pair.Target.Databases)
            from source in databases.First.Tables.Values.Where(originals.ContainsKey)
            let target = databases.Second.Tables.GetValueOrDefault(source.Table.Key)
            where target is not null && copies.ContainsKey(target)
            select (source, target),
        ];
        foreach ((TableDigest source, TableDigest target) in tables)
            Compare(files, source, target, [.. originals[source].Join(copies[target], Identify, Identify, ValueTuple.Create)]);
        // If the WAL was lost after all, no table is listed.
        pair.OnBoth(server => server.Refresh());
    }

    private bool IsCompared(TableDigest table) => ServerDigest.IsUnread(table) && table.Bytes >= _smallest;

    private static (string, Role, string) Identify(Relation relation) => (relation.Oid, relation.Role, relation.Layout);

    private Dictionary<TableDigest, Relation[]> Describe(ServerDigest server)
    {
        Dictionary<TableDigest, Relation[]> described = [];
        server.ForEach(database =>
        {
            Dictionary<long, TableDigest> large = database.Tables.Values.Where(IsCompared).ToDictionary(t => (long)t.Table.Oid);
            if (large.Count == 0)
                return;
            List<Relation> relations = database.Session.Query(
                File.ReadAllText(Options.SqlFile("list-files")),
                row => new Relation(
                    row.GetInt64(0),
                    row.GetString(1),
                    Enum.Parse<Role>(row.GetString(2)),
                    row.GetString(3),
                    row.GetString(4)
                ),
                $"{{{string.Join(',', large.Keys)}}}"
            );
            foreach (IGrouping<long, Relation> ofTable in relations.GroupBy(relation => relation.Table))
                described[large[ofTable.Key]] = [.. ofTable];
        });
        return described;
    }

    // A checkpoint could remove the WAL before the next refresh.
    private void Track() => pair.OnBoth(server => server.Track());

    private static void Compare(
        RelationFiles files,
        TableDigest source,
        TableDigest target,
        (Relation Source, Relation Target)[] parts
    )
    {
        ILookup<Role, (string Oid, string Source, string Target)> paths = parts.ToLookup(
            part => part.Source.Role,
            part => (part.Source.Oid, part.Source.Path, part.Target.Path)
        );
        if (paths[Role.Table].ToArray() is not [var table])
            return;
        bool hasEqualToast =
            paths[Role.Toast].Count() == 2 && paths[Role.Toast].All(toast => files.AreEqual(toast.Source, toast.Target));
        bool isEqual = hasEqualToast || !paths.Contains(Role.Toast);
        Digest? Share(long block, ReadOnlySpan<byte> bytes) =>
            source.Bytes >= SmallestTable
            && block % SampleInterval != 0
            && HeapPage.Read(bytes) is { } page
            && (hasEqualToast || !page.HasToast)
                ? Digest.OfShared(block, page.Rows)
                : null;
        foreach (ComparedPart part in files.Compare(table.Source, table.Target, Share))
        {
            isEqual &= part.IsEqual;
            source.Share(part.Pages);
            target.Share(part.Pages);
        }
        // An index-only scan also depends on the visibility map.
        if (!isEqual || !files.AreEqualOrMissing($"{table.Source}_vm", $"{table.Target}_vm"))
            return;
        foreach (Role role in (Role[])[Role.Index, Role.SortedIndex])
        {
            foreach (var index in paths[role].Where(index => files.AreEqual(index.Source, index.Target)))
                target.UnchangedIndexes[index.Oid] = role == Role.SortedIndex;
        }
    }

    /// <summary>The names are those of list-files.sql.</summary>
    private enum Role
    {
        Table,

        /// <summary>The TOAST table, or its index.</summary>
        Toast,

        /// <summary>A B-tree index whose keys and order are the same in all versions.</summary>
        Index,

        /// <summary>One whose order depends on a collation or an extension.</summary>
        SortedIndex,
    }

    private sealed record Relation(long Table, string Oid, Role Role, string Path, string Layout);
}
