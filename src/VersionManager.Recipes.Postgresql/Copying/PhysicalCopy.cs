using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Collations;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Supervision;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>
/// Takes a base backup of the source, recovers it to one WAL position, converts it with pg_upgrade, and streams from there. Until
/// it replaces the target's data, the copy runs without the source's configuration, so it archives and schedules nothing.
/// </summary>
internal sealed class PhysicalCopy(ServerPair servers, Replication replication)
{
    public const string Upgrading = "Running pg_upgrade";

    private readonly Options _options = servers.Options;
    private readonly DataSwap _swap = new(servers.Options.Data);

    private string Backup => PgUpgrade.SourceOf(_options);

    /// <summary>Whether this cutover copies physically. There is a warning if it would, but cannot.</summary>
    /// <exception cref="HookException">POSTGRES_COPY_METHOD demands it, and it is impossible.</exception>
    public bool IsChosen(out Finding[] warnings)
    {
        warnings = [];
        string method = _options.CopyMethod;
        long bytes = BaseBackup.Size(servers.Source);
        if (!servers.Cutover.IsForward || !MethodDecision.WantsPhysical(method, bytes, replication.Facts))
            return false;
        warnings = MethodDecision.Upgrade(method, FindObstacle()).Require();
        return warnings is [];
    }

    /// <summary>Builds the converted copy, and returns its WAL position on the source. The target is not touched.</summary>
    /// <param name="streamed">The databases to publish.</param>
    /// <param name="copyFiles">Takes the base backup from the source's files; null if this guest cannot read them.</param>
    public string Build(List<Database> streamed, Action<UpgradeSetup, Tablespaces>? copyFiles)
    {
        servers.ForEach(streamed, database =>
        {
            servers.Hook.Begin(0.05, $"Waiting for open transactions before copying database {database.Name}");
            using var blockers = new BlockerWatch(servers, 0.05);
            replication.Publish(database, CopyMethod.Physical);
            using Session session = servers.Source.Open(database.Name);
            session.Execute("SELECT pg_create_logical_replication_slot($1::name, 'pgoutput')", replication.SlotOf(database));
        });
        servers.Hook.Begin(0.05, "Taking a base backup");
        var setup = UpgradeSetup.Observe(servers);
        var upgrade = new PgUpgrade(servers, setup);
        Directory.CreateDirectory(_swap.Scratch);
        var tablespaces = new Tablespaces(servers, CopyMethod.Physical);
        copyFiles ??= (_, _) =>
            BaseBackup.Take(servers, servers.Source.Client("pg_basebackup", null, tablespaces.Mappings()), Backup);
        Concurrently.Run(() => copyFiles(setup, tablespaces), upgrade.Initialize);

        // The slots retain the WAL up to here. Recovery stops only when it sees a record beyond its target.
        string position = servers.Source.Value<string>("SELECT pg_current_wal_insert_lsn()::text");
        using (Session session = servers.Source.Open(streamed[0].Name))
            session.Execute("INSERT INTO vmproxy_cutover.markers VALUES (1)");
        tablespaces.AssertAllMapped();
        servers.ForEach(servers.Source.Databases(), database => replication.CheckRoleCode(database, CopyMethod.Physical));
        servers.Hook.Begin(CopyMeter.Last, "Recovering the base backup");
        Recover(upgrade, position);
        servers.Hook.Begin(0.8, Upgrading);
        // pg_upgrade links the tables' files, so the disk can write them meanwhile.
        FileInfo[] tables =
        [
            .. new DirectoryInfo($"{Backup}/base")
                .GetFiles("*", SearchOption.AllDirectories)
                .Where(file => file.Length > 8 << 20),
        ];
        Concurrently.Run(upgrade.Run, () => Array.ForEach(tables, file => Files.Sync(file.FullName)));
        Files.DeleteFolder(Backup);
        tablespaces.DeleteBackups();
        servers.Hook.Begin(0.85, "Carrying the settings over");
        upgrade.WriteConfiguration();
        upgrade.Finish(WalPosition.Parse(position));
        return position;
    }

    public void Install(List<Database> databases, string position)
    {
        BaseBackup.Install(servers);
        PgUpgrade.CompleteServer(servers, databases);
        servers.ForEach(databases, database =>
        {
            PgUpgrade.DropRecreatedPublicSchema(servers, database);
            servers.Hook.Begin(0.85, $"Checking indexes and statistics of database {database.Name}");
            List<UncheckedIndex> unverified = UncheckedIndex.FindUnverified(servers, database.Name);
            IndexRepair.AfterCopy(servers, database.Name, except: [.. unverified.Select(index => index.Oid)]);
            servers
                .Target.Loader(database.Name)
                .Set("source_major", servers.Source.Major)
                .Set("schema", "pg_temp")
                .Set("traits", CopyDecision.Literal(new CopyDecision(replication.Facts, CopyMethod.Physical).Reindexed()))
                .Set("rebuilt", $"{{{string.Join(',', unverified.Select(index => index.Oid))}}}")
                .Scripts("tables", "reindex", "recompute-lexemes")
                .Run();
            new CatalogComparison(servers, database, database.Name).CompleteCopy();
            if (!database.IsTemplate)
                replication.Subscribe(database, database.Name, position);
        });
    }

    /// <summary>The obstacles that are known before an import, when there is no target yet.</summary>
    public static string? SourceObstacle(Server source, Server? target, CopyFacts facts) =>
        source.BackgroundWriter(target) ?? CopyDecision.PhysicalObstacle(facts) ?? PgUpgrade.SourceObstacle(source);

    private string? FindObstacle()
    {
        Server source = servers.Source;
        if ((SourceObstacle(source, servers.Target, replication.Facts) ?? PgUpgrade.GuestObstacle(servers)) is string obstacle)
            return obstacle;
        try
        {
            source.Psql().With("--dbname=replication=true", "--command=IDENTIFY_SYSTEM").Run();
            return null;
        }
        catch (HookException error)
        {
            return $"a replication connection to the source is not available ({error.Message.TrimEnd('.')})";
        }
    }

    private void Recover(PgUpgrade upgrade, string position)
    {
        Server source = servers.Source;
        string connection = ConnectionInfo.Format([
            ("host", source.Host),
            ("port", $"{_options.Port}"),
            ("user", _options.Superuser),
            ("application_name", _options.ApplicationName),
        ]);
        File.Delete(Path.Join(Backup, "recovery.signal"));
        RawText.WriteFile(Path.Join(Backup, "standby.signal"), "");
        upgrade.Prepare(
            postgres =>
                postgres
                    .With($"--primary_conninfo={connection}", "--recovery_target_timeline=current")
                    .With($"--recovery_target_lsn={position}", "--recovery_target_inclusive=off")
                    .With("--recovery_target_action=promote")
                    .WithVariable("PGPASSWORD", source.Password),
            (copy, database) => copy.Loader(database.Name).Set("schema", "pg_temp").Scripts("tables", "prepare-upgrade").Run()
        );
    }
}
