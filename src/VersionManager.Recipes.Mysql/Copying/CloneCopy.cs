using System.Globalization;
using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>
/// Copies the source's files with the clone plugin, and lets the target's program upgrade them. Only the source's own program can
/// receive and recover a clone, so that runs in the target's guest first.
/// </summary>
internal sealed class CloneCopy(ServerPair servers) : PhysicalCopy(servers)
{
    private const string SharedOptions = """
        SELECT CONCAT('--', variable_name, '=', variable_value) FROM performance_schema.global_variables
        WHERE variable_name IN ('character_set_server', 'character_set_filesystem', 'collation_server', 'innodb_page_size',
            'innodb_data_file_path', 'lower_case_table_names', 'plugin_dir', 'gtid_mode', 'enforce_gtid_consistency')
        """;

    // A clone has only InnoDB's data, and the server that receives it has no keyring.
    private const string CannotClone = $"""
        SELECT @@innodb_redo_log_encrypt OR @@innodb_undo_log_encrypt OR @@max_allowed_packet < 2 << 20
            OR EXISTS (SELECT 1 FROM information_schema.innodb_tablespaces WHERE encryption = 'Y')
            OR EXISTS ({Catalog.SystemTables} AND engine <> 'InnoDB')
        """;

    protected override string SizeQuery =>
        "SELECT SUM(total_extents * extent_size) FROM information_schema.files WHERE file_type <> 'TEMPORARY'";

    public override void Run(DataExchange exchange, Launcher launcher, Hook progress, CancellationToken killed)
    {
        string[] words = Settings.ForIndexes(Pair.Source);
        Tool older = SourceProgram()
            .With([.. Pair.Source.Column(SharedOptions), .. words, $"--tmpdir={Pair.TargetState["tmp"]}"])
            .With("--secure-file-priv=NULL", MysqlLauncher.ClonePlugin)
            .With(Environment.IsPrivilegedProcess ? ["--user=root"] : []);
        // The source and the target keep their own pools meanwhile.
        string pool = Pair.Target.Value(
            "SELECT CONCAT('--innodb-buffer-pool-size=', GREATEST(@@innodb_buffer_pool_size DIV 4, 128 << 20))"
        );
        LogicalCopy.RefusePreparedTransactions(Pair.Source);
        string before = Pair.Source.Executed;
        launcher.Initialize(older, exchange.Scratch);
        launcher.RunPrivate(
            older,
            exchange.Scratch,
            ["--performance-schema"],
            server => Clone(server, exchange.Build, progress),
            killed
        );

        progress.Begin(CopyMeter.Last, "Recovering the copy");
        launcher.RunPrivate(
            older,
            exchange.Build,
            ["--performance-schema", "--innodb-fast-shutdown=0", pool],
            server => Detach(server, before),
            killed
        );
        Files.DeleteFolder(Path.Join(exchange.Build, "#clone"));

        progress.Begin(CopyMeter.Last, "Upgrading the copy");
        launcher.RunPrivate(launcher.Program, exchange.Build, [.. words, pool], RebuildSpatialIndexes, killed);
    }

    private Tool SourceProgram() =>
        new Options(Pair.Hook).Program("mysqld", "--no-defaults") with
        {
            Program = StateFolder.Load(Pair.SourceState.Login).GetValueOrDefault("program", "mysqld"),
        };

    private bool HasSourceProgram()
    {
        Version running = Pair.Source.Version;
        try
        {
            return StartRules.ParseVersion(SourceProgram().With("--version").Run()) == running;
        }
        catch (HookException)
        {
            return false;
        }
    }

    // The clone also has the source's replication channels.
    private static void Detach(Server copy, string expected)
    {
        using Session server = copy.Open();
        LogicalCopy.RefusePreparedTransactions(server);
        if (server.Lacks(expected) is [_, ..] missing)
            throw new HookException($"The clone lacks these transactions: {missing}.");
        server.Execute("RESET REPLICA ALL");
    }

    // MySQL's manual asks for this after an upgrade to 8.4.4 or later.
    private static void RebuildSpatialIndexes(Server copy)
    {
        const string Tables = """
            SELECT DISTINCT table_schema, table_name FROM information_schema.statistics WHERE index_type = 'SPATIAL'
            """;
        using Session server = copy.Open();
        foreach (string[] row in server.Rows(Tables))
            server.Execute(server.Dialect.InWritableSchema(server, row[0], $"ALTER TABLE {Session.Identifier(row)} FORCE"));
    }

    // Otherwise the source would keep its snapshot for minutes, in case the recipient returns.
    private void EndDonorSessions()
    {
        const string Donors =
            $"SELECT id FROM information_schema.processlist WHERE user = '{Server.Account}' AND command = 'clone'";
        foreach (string id in Pair.Source.Column(Donors))
            Pair.Source.TryExecute(MySqlErrorCode.NoSuchThread, $"KILL {id}");
    }

    protected override CloneFacts Observe() =>
        new(
            IsDowngrade: Pair.Target.Version < Pair.Source.Version,
            HasPlugin: Pair.Source.Value("SHOW VARIABLES LIKE 'clone_block_ddl'") != "",
            HasSameLayout,
            IsClonable: Pair.Source.Value(CannotClone) != "1",
            HasProgram: HasSourceProgram()
        );

    private void Clone(Server recipient, string folder, Hook progress)
    {
        Server donor = Pair.SourceForTarget;
        using Session session = recipient.Open();
        using Session observer = recipient.Open();
        int rate = Options.CopyRate.Number(progress);
        session.Execute(
            $"SET GLOBAL clone_valid_donor_list = ?, GLOBAL clone_max_data_bandwidth = {rate}",
            $"{donor.Address}:{donor.Port}"
        );
        string tls = Pair.Source.Global("require_secure_transport") == "1" ? "SSL" : "NO SSL";
        string statement =
            $"CLONE INSTANCE FROM '{Server.Account}'@{Session.Literal(donor.Address)}:{donor.Port} "
            + $"IDENTIFIED BY {Session.Literal(donor.Password)} DATA DIRECTORY {Session.Literal(folder)} REQUIRE {tls}";
        var meter = new CopyMeter(progress, Size, 0, () => { }, TimeProvider.System);
        string id = session.Value("SELECT CONNECTION_ID()");
        var clone = Task.Run(() => session.Execute(statement));
        try
        {
            const string Copied = "SELECT IFNULL(SUM(data), 0) FROM performance_schema.clone_progress";
            for (long counted = 0; Task.WaitAny([clone], TimeSpan.FromSeconds(1)) < 0; )
            {
                long bytes = long.Parse(observer.Value(Copied), CultureInfo.InvariantCulture);
                long added = bytes - counted;
                if (added > 0)
                    meter.Add(added);
                counted = bytes;
                if (HasSpace(Files.FreeBytes(Pair.TargetState.Data), added))
                    continue;
                observer.Execute($"KILL QUERY {id}");
                throw new HookException(DiskFull);
            }
            clone.GetAwaiter().GetResult();
        }
        finally
        {
            Task.WaitAny(clone);
            EndDonorSessions();
        }
    }
}
