namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>A thread's metadata lock on a table, or its request for one.</summary>
internal sealed record TableLock(string Thread, string Table, string Type, bool IsGranted)
{
    private const string Instrument = "name = 'wait/lock/metadata/sql/mdl'";
    private const string All = """
        SELECT processlist_id, CONCAT(object_schema, '.', object_name), lock_type, lock_status = 'GRANTED'
        FROM performance_schema.metadata_locks JOIN performance_schema.threads ON thread_id = owner_thread_id
        WHERE object_type = 'TABLE' AND object_schema NOT IN ('performance_schema', 'information_schema')
        ORDER BY object_schema = 'mysql'
        """;

    /// <summary>Makes the server show the locks that are taken from now on. MariaDB does not by default.</summary>
    public static void Record(Session server)
    {
        if (server.Value($"SELECT enabled FROM performance_schema.setup_instruments WHERE {Instrument}") == "NO")
            server.Execute($"UPDATE performance_schema.setup_instruments SET enabled = 'YES' WHERE {Instrument}");
    }

    /// <summary>Users' tables come first, because MySQL also locks its dictionary for a reader.</summary>
    public static List<TableLock> Of(Session server) =>
        [.. server.Rows(All).Select(row => new TableLock(row[0], row[1], row[2], row[3] == "1"))];

    /// <summary>The recipe's reads for which a client's statement waits. Later queries of the table queue behind it.</summary>
    public static List<TableLock> Blocking(List<TableLock> locks, List<ServerThread> threads)
    {
        HashSet<string> own = [.. threads.Where(thread => thread.IsOwn).Select(thread => thread.Id)];
        HashSet<string> wanted =
        [
            .. from request in locks
            where request is { IsGranted: false, Type: "EXCLUSIVE" or "SHARED_NO_READ_WRITE" } && !own.Contains(request.Thread)
            select request.Table,
        ];
        // FLUSH TABLES requests no lock, but waits until every table is closed.
        bool isFlushing = threads.Exists(thread => thread.AwaitsFlush);
        return
        [
            .. from held in locks
            where held is { IsGranted: true, Type: "SHARED_READ" or "SHARED_READ_ONLY" } && own.Contains(held.Thread)
            where isFlushing || wanted.Contains(held.Table)
            select held,
        ];
    }
}
