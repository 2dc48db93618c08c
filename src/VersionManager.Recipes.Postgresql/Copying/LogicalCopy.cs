using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Restores a snapshot of each database beside the target's own, compares it, and starts streaming.</summary>
/// <param name="servers">The source and the target.</param>
/// <param name="replication">Their replication.</param>
/// <param name="follower">For a rebuild, the reverse replication that the stream will become.</param>
internal sealed class LogicalCopy(ServerPair servers, Replication replication, FollowState? follower = null)
{
    public static string SwapFile(ServerPair servers) => Path.Join(servers.Work, "swap.sql");

    public static string UndoFile(ServerPair servers) => Path.Join(servers.Work, "undo.sql");

    /// <summary>Copies what belongs to no database, and writes the scripts of the swap and its undoing.</summary>
    public void Begin()
    {
        // Before any row is loaded, because clients also keep a row's xmin to detect changes.
        replication.AdvanceCounters(CopyMethod.Logical);
        var roles = new Roles(servers);
        servers.Hook.Begin(0.05, "Copying roles and settings");
        if (follower is null)
        {
            if (!File.Exists(UndoFile(servers)))
                Files.Replace(UndoFile(servers), roles.UndoScript());
            Files.Replace(SwapFile(servers), roles.SwapScript());
        }
        roles.Add(withPrivileges: true);
        new Tablespaces(servers, CopyMethod.Logical).Create();
        if (follower is null)
            servers.Target.Load(Roles.SettingsScript(servers.Source));
    }

    public void Run(List<Database> databases)
    {
        Begin();
        Dictionary<Database, long> sizes = databases.ToDictionary(database => database, TableBytes);
        CopyMeter meter = DiskWatch.Meter(servers, sizes.Values.Sum(), limitsRate: true);
        // A large database is copied with several sessions by itself.
        ILookup<bool, Database> bySize = databases
            .OrderBy(database => !database.IsTemplate)
            .ToLookup(database => sizes[database] > DatabaseDump.LargeTableBytes);
        servers.ForEach([.. bySize[false]], Run);
        bySize[true].ToList().ForEach(Run);

        void Run(Database database)
        {
            if (database.IsTemplate)
                Copy(database, null, meter);
            else
                Replicate(database, meter);
        }
    }

    // The slot streams exactly what its snapshot lacks. The snapshot lasts as long as the session that created the slot.
    private void Replicate(Database database, CopyMeter meter)
    {
        servers.Hook.Begin(meter.Fraction, $"Waiting for open transactions before copying database {database.Name}");
        using (new BlockerWatch(servers, meter.Fraction))
            replication.Publish(database, CopyMethod.Logical);
        string name = follower is null ? replication.SlotOf(database) : follower.SlotPrefix() + database.Oid;
        string[] slot;
        using (var session = new PsqlSession(servers.Source.Psql(database.Name).With("--dbname=replication=database")))
        {
            using (new BlockerWatch(servers, meter.Fraction))
                slot = session.Run($"CREATE_REPLICATION_SLOT {name} LOGICAL pgoutput EXPORT_SNAPSHOT;").Split('|');
            replication.RunNamingDdl(database, () => Copy(database, slot[2], meter));
        }
        if (servers.Target.ResumesCronIn(database.Name))
            servers.Target.Loader(database.Staged()).Scripts("suspend-cron").Run();
        servers.Hook.Begin(meter.Fraction, $"Subscribing to database {database.Name}");
        if (follower is not null)
            servers.Target.Loader(database.Staged()).Scripts("prepare-follower").Run();
        var subscription = new Subscription(database.Name, database.Staged(), name, slot[1], StopsOnError: follower is null);
        Replication.Subscribe(servers, servers.Source, servers.Target, subscription);
    }

    private void Copy(Database database, string? snapshot, CopyMeter meter)
    {
        var dump = new DatabaseDump(servers, database, snapshot);
        servers.Hook.Begin(meter.Fraction, $"Copying database {database.Name}");
        dump.Restore(meter, () => replication.CheckRoleCode(database, CopyMethod.Logical));
        if (database.IsTemplate)
            servers.Target.Load(DatabaseDump.DropGuard, database.Staged());
        else
            replication.PublishCopy(database);
        new CatalogComparison(servers, database, database.Staged()).CompleteCopy();
        servers.Hook.Begin(meter.Fraction, $"Comparing database {database.Name}");
        dump.Compare(database.Staged());
    }

    private long TableBytes(Database database)
    {
        if (database.IsTemplate)
            return 0;
        using Session session = servers.Source.Open(database.Name);
        return session.Value<long>(
            "SELECT coalesce(sum(pg_table_size(oid)), 0)::bigint FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'm')"
        );
    }
}
