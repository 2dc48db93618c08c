using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>MariaDB's physical copy. The mariadb-backup of the source's series runs in the target's guest.</summary>
internal sealed class Backup(ServerPair servers) : PhysicalCopy(servers)
{
    private const string Previous = "/usr/lib/vmproxy-previous/bin/mariadb-backup";
    private const string Blocked = "SELECT 1 FROM information_schema.processlist WHERE state = 'Waiting for backup lock'";

    // In 10.11.19 and 11.8.9, a prepared or stored INSERT crashes after FLUSH TABLES.
    private const string Fragile = $"""
        SELECT {Catalog.TableName} FROM information_schema.columns WHERE column_default LIKE '%nextval(%'
            AND table_schema {Catalog.OfUsers} {InvokerViews.Skip}
            AND (table_schema, table_name) IN (SELECT event_object_schema, event_object_table FROM information_schema.triggers)
        """;

    private const string Bytes = $"""
        SELECT SUM(file_size) + (SELECT IFNULL(SUM(data_length + index_length), 0) FROM information_schema.tables
            WHERE engine IN ('MyISAM', 'Aria') {InvokerViews.Skip}) + @@innodb_log_file_size
        FROM information_schema.innodb_sys_tablespaces
        """;

    protected override string SizeQuery => Bytes;

    protected override CloneFacts Observe() =>
        new(
            IsDowngrade: Pair.Target.Version.Major < Pair.Source.Version.Major,
            HasPlugin: true,
            HasSameLayout,
            IsClonable: true,
            HasProgram: FindProgram() is not null,
            "mariadb-backup",
            Pair.Source.Value(Fragile)
        );

    public override void Run(DataExchange exchange, Launcher launcher, Hook progress, CancellationToken killed)
    {
        string folder = exchange.Build;
        Session source = Pair.Source;
        Tool program = FindProgram() ?? throw new HookException("The source's mariadb-backup is gone. Switch again.");
        LogicalCopy.RefusePreparedTransactions(source);
        string applied = source.Global("gtid_slave_pos");
        Copy(program, folder, progress, killed);
        string[] end = File.ReadAllText(Directory.GetFiles(folder, "*backup_binlog_info").Single()).Split('\t', '\n');
        string position = source.PositionAt(end, applied);

        progress.Begin(CopyMeter.Last, "Recovering the copy");
        Tool prepare = program with
        {
            Arguments = [$"--defaults-file={folder}/backup-my.cnf", "--prepare", $"--target-dir={folder}"],
        };
        using (RunningTool running = prepare.Start())
        using (killed.Register(running.Kill))
            running.Wait();
        foreach (string file in Directory.GetFiles(folder, "*backup*"))
            File.Delete(file);
        File.WriteAllText(
            Path.Join(folder, source.Version.Major < 11 ? "mysql_upgrade_info" : "mariadb_upgrade_info"),
            $"{source.Version}-MariaDB"
        );

        progress.Begin(CopyMeter.Last, "Upgrading the copy");
        launcher.RunPrivate(launcher.Program, folder, Settings.ForIndexes(source), Finish, killed);

        void Finish(Server copy)
        {
            using Session server = copy.Open();
            LogicalCopy.RefusePreparedTransactions(server);
            launcher.CompleteUpgrade(copy, folder);
            server.Execute("SET GLOBAL gtid_slave_pos = ?", position);
        }
    }

    /// <summary>mariadb-backup seldom marks a failure's cause as an error. Its errors about newer plugins are harmless.</summary>
    public static string Explain(IReadOnlyList<string> lines) =>
        string.Join(' ', lines.Where(line => !line.Contains("'provider_", StringComparison.Ordinal)).TakeLast(4));

    private Tool? FindProgram()
    {
        Tool own = new Options(Pair.Hook).Program("mariadb-backup", "--no-defaults") with { Explain = Explain };
        return Array.Find([own with { Program = Previous }, own], Matches);

        bool Matches(Tool program)
        {
            try
            {
                bool isOfSeries = false;
                string series = $" server {Pair.Source.Version.ToString(2)}.";
                using RunningTool running = program.With("--version").Start(line => isOfSeries |= line.Contains(series));
                running.Wait();
                return isOfSeries;
            }
            catch (HookException)
            {
                return false;
            }
        }
    }

    private void Copy(Tool program, string folder, Hook progress, CancellationToken killed)
    {
        // The program ignores --datadir, and reads the path that the server names.
        string path = Pair.Source.Global("datadir").TrimEnd('/');
        string link = Pair.TargetState[Path.GetFileName(path)];
        File.Delete(link);
        Directory.CreateSymbolicLink(link, Pair.SourceState.Data);
        if (Files.ReadOrEmpty(new StateFolder(path).Login) != Files.ReadOrEmpty(Pair.SourceState.Login))
            throw new HookException("mariadb-backup needs the same -State in both releases. Set MYSQL_COPY_METHOD to logical.");
        Directory.CreateDirectory(folder);
        Server donor = Pair.SourceForTarget;
        // It counts reads of 10 MB.
        int reads = (Options.CopyRate.Number(progress) + 9) / 10;
        using RunningTool running = program
            .With("--backup", $"--target-dir={folder}", $"--throttle={reads}", $"--tmpdir={Pair.TargetState["tmp"]}")
            .With($"--host={donor.Address}", $"--port={donor.Port}", $"--user={Server.Account}", "--skip-ssl-verify-server-cert")
            .WithVariable("MYSQL_PWD", donor.Password)
            .Start();
        var meter = new CopyMeter(progress, Size, 0, () => { }, TimeProvider.System);
        var limit = new LockLimit(progress);
        for (long counted = 0, round = 0; !running.WaitFor(TimeSpan.FromMilliseconds(200)); round++)
        {
            killed.ThrowIfCancellationRequested();
            limit.Check(isBlocking: Pair.Source.Value($"{Blocked} AND user <> '{Server.Account}'") != "");
            if (round % 5 != 4)
                continue;
            long added = new DataExchange(Pair.TargetState).BuiltBytes - counted;
            counted += added;
            meter.Add(added);
            AssertSpace(folder, added);
        }
        running.Wait();
    }
}
