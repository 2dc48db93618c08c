using VersionManager.Compose.Plans;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Checking;
using VersionManager.Recipes.Postgresql.Collations;
using VersionManager.Recipes.Postgresql.Converting;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Handovers;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Phases;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Containers;

/// <summary>Checks the running server before anything changes. It shares that container's processes.</summary>
internal sealed class SourceSurvey(Hook hook, Journal journal)
{
    private const string Scratch = "/tmp/survey";

    private readonly string _data = VolumeLayout.InContainer.Served(journal.Source);

    public ServerProfile Run()
    {
        (Server source, Options options) = Connect();
        // The upgrade that is being reversed has checked and configured both servers.
        if (journal.UpgradeId is not null)
            return journal.Profile! with { Restart = ChooseDowngrade(options, source) };
        ServerProfile profile = Describe(source, options);
        RequireSettings(profile.Settings);
        if (journal.IsForward)
            return TryTarget(options, source, journal with { Profile = profile });
        CheckDowngrade(options, source);
        return profile with { Restart = ChooseDowngrade(options, source) };
    }

    public (Server Source, Options Options) Connect()
    {
        string[] running = Files.ReadOrEmpty(Path.Join(_data, "postmaster.pid")).Split('\n');
        if (running is not [string process, _, _, string port, [_, ..] folder, ..])
            throw new HookException("The server has no Unix socket. Set unix_socket_directories, and restart it.");
        var options = new Options(hook.With("POSTGRES_PORT", port).With("VM_STATE", Scratch).With("VM_PHASE", "check"));
        options.Validate();
        // /var/run can be an absolute link, which would lead into this container.
        string[] sockets = [$"/proc/{process}/root{folder.Replace("/var/run/", "/run/")}", $"/proc/{process}/root{folder}"];
        string socket = sockets.FirstOrDefault(path => File.Exists($"{path}/.s.PGSQL.{port}")) ?? folder;
        Server source = Server.Connect(options, journal.Source.Label, socket, "", options.Password);
        // The role that initdb has made owns the catalog, so the target needs the same one.
        string first = source.Value<string>("SELECT rolname::text FROM pg_roles WHERE oid = 10");
        if (first == options.Superuser)
            return (source, options);
        options = new(options.Hook.With("POSTGRES_USER", first));
        try
        {
            return (Server.Connect(options, journal.Source.Label, socket, "", options.Password), options);
        }
        catch (HookException error)
        {
            throw new HookException($"The copy needs the first superuser, {first}. Let it log in at the socket. {error.Message}");
        }
    }

    private void RequireSettings(string settings)
    {
        Release[] lacking =
        [
            .. new[] { journal.Source, journal.Target }.Where(each => !ServerConfiguration.TakesSettings(each, _data, settings)),
        ];
        IEnumerable<string> edits = lacking.Select(each =>
            $"Append the line \"include_if_exists '{each.Data}/{Server.PlainConfiguration}'\" to {each.ConfigFile}."
        );
        if (lacking is not [])
        {
            throw new HookException(
                $"The service's config_file would hide the upgrade's settings. {string.Join(' ', edits.Distinct())} If that file "
                    + "is the image's, mount a copy there, and apply that with the old image first."
            );
        }
    }

    private ServerProfile Describe(Server source, Options options)
    {
        using Session session = source.Open();
        if (FindObstacle(source, session) is string obstacle)
            throw new HookException(obstacle);
        Dictionary<string, string> settings = session
            .Query("SELECT name, setting FROM pg_settings WHERE name ~ '^(max_|unix_socket_dir|archive_mode)'", row =>
                (row.GetString(0), row.GetString(1))
            )
            .ToDictionary();
        int databases = source.Databases().Count;
        long bytes = session.Value<long>("SELECT sum(pg_database_size(oid))::bigint FROM pg_database");
        hook.Print($"plan: copy Copies {CopyMeter.Size(bytes)} into the same volume, and verifies it.");
        // The restore also writes up to max_wal_size of WAL.
        long wal = session.Value<long>("SELECT pg_size_bytes(current_setting('max_wal_size'))");
        ServerDecision.Space(bytes + Math.Min(bytes, wal), FollowerSpace.Of(_data).FreeForCopy).Require();
        hook.Report(ServerProfile.ArchiveNeedsBaseBackup.When(settings["archive_mode"] != "off"));
        if (journal.IsForward && (source.BackgroundWriter(null) ?? CollationCheck.ReverseObstacle(source)) is string reason)
            hook.Report([MethodDecision.NoQuickRollback.Of(reason)]);
        string lines = ServerConfiguration.Settings(settings, databases);
        // After a power cut, nothing drops the copy's slots until the next run. The limit would apply to the operator's too.
        if (settings.GetValueOrDefault("max_slot_wal_keep_size") == "-1" && journal.Older.Facts.Major >= 13 && !HasSlots(session))
            lines += $"max_slot_wal_keep_size = {Math.Max(options.RollbackWalBytes, bytes) >> 20}MB\n";
        string initdb = source.Psql().Set("target_major", journal.Target.Facts.Major).Scripts("export-initdb").Run();
        return new(options.Port, source.Password != "", RawText.Decode(initdb).TrimEnd('\n').Split('\n'), lines)
        {
            Superuser = options.Superuser,
        };
    }

    private static bool HasSlots(Session session) => session.Value<bool>("SELECT EXISTS (SELECT FROM pg_replication_slots)");

    private string? FindObstacle(Server source, Session session)
    {
        const string Standbys = """
            SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary)
                OR EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'walsender' AND datid IS NULL)
            """;
        const string Overridden = """
            SELECT concat(min(name)) FROM pg_file_settings WHERE sourcefile ~ '/postgresql[.]auto[.]conf$'
                AND (name IN ('unix_socket_directories', 'local_preload_libraries')
                    OR (name = 'wal_level' AND setting <> 'logical'))
            """;
        // The last error is also that of a setting which waits for a restart.
        const string Invalid = """
            SELECT concat(min(concat(sourcefile, ' line ', sourceline, ': ', error))) FROM pg_file_settings
            WHERE error !~ '^setting could not be applied|cannot be changed without restarting'
            """;
        if (source.IsStandby || session.Value<bool>(Standbys))
            return "The server is a standby, has one, or is being backed up. vmcompose upgrades a single server.";
        if (session.Value<string>(Overridden) is [_, ..] setting)
            return $"The copy needs another {setting}. Run ALTER SYSTEM RESET {setting}, and put the value in postgresql.conf.";
        if (
            session.Value<string>("SHOW config_file")
            != Path.GetFullPath(journal.Source.ConfigFile ?? "postgresql.conf", journal.Source.Data)
        )
        {
            return "The entry point gives the server a config_file that the service's command does not name. Name it there, and "
                + "apply that with the old image first.";
        }
        if (session.Value<string>(Invalid) is [_, ..] error)
            return $"The server would not start again, because of {error}. Correct that.";
        if (session.Value<bool>("SELECT EXISTS (SELECT FROM pg_tablespace WHERE spcname !~ '^pg_')"))
            return "The server has tablespaces, which vmcompose cannot move.";
        return new FileInfo($"{_data}/pg_wal").LinkTarget is null ? null : "pg_wal is a link, which vmcompose cannot move.";
    }

    // This container lacks the older server's programs, so the other checks wait for the copy.
    private void CheckDowngrade(Options options, Server source)
    {
        int major = journal.Target.Facts.Major;
        var facts = new CopyFacts(source.Major * 10000, major * 10000, IsForward: false, [])
        {
            PauseCopyBytes = (long)options.PauseCopyMegabytes << 20,
            Consent = hook.Consent,
            Code = [.. source.Databases().SelectMany(database => RoleCode.Observe(source, database))],
        };
        using Session session = source.Open();
        hook.Report([
            .. new RoleCodeDecision(facts, CopyMethod.Logical).Findings(),
            .. RoleReplication.Widened(source.Major, major, RoleReplication.ReadCreators(session).Values, []),
        ]);
    }

    // The source stands in for the older server, which shows only whether replication can carry its objects.
    private RestartPlan? ChooseDowngrade(Options options, Server source)
    {
        const int LatestMinor = 99;
        int major = journal.Target.Facts.Major;
        // Within one major version, the survey would try the definitions in its stand-in.
        if (major == source.Major)
            return null;
        var servers = new ServerPair(options, source, source);
        var replication = new CopySurvey(servers, CopyFacts.Observe(servers, major * 10000 + LatestMinor), [CopyMethod.Logical]);
        var choice = new MethodChoice(servers, replication, RestartCost.ReferenceInitdb);
        List<Finding> findings = choice.Run(hasStandbys: false, folder: null);
        if (choice.Restart is { IsChosen: true })
            Report(findings.FindAll(each => each.Severity == Severity.Note || each.Id == RestartDecision.PauseAboveLimit.Id));
        return choice.Restart;
    }

    // An empty server of the new image gets the configuration, and a trial restore of the definitions.
    private ServerProfile TryTarget(Options options, Server source, Journal planned)
    {
        string data = $"{Directory.CreateDirectory(Scratch).FullName}/data";
        TimeSpan initdbTime = TargetSetup.Initialize(options.Hook, planned, data);
        RawText.WriteFile($"{Scratch}/pg_hba.conf", "local all all trust\n");
        // The service's certificates and folders may be at paths that only its own container has.
        Tool postgres = options
            .Client(
                "postgres",
                ["-D", data, .. ServerConfiguration.ArgumentsFor(journal.Target, data), "-p", $"{options.Port}", "-k", Scratch]
            )
            .With("--listen_addresses=", $"--hba_file={Scratch}/pg_hba.conf", "--ssl=off", "--logging_collector=off")
            .With("--archive_mode=off", "--fsync=off", "--shared_buffers=16MB", "--huge_pages=off", "--external_pid_file=");
        using RunningTool server = postgres.Start();
        try
        {
            Waiting.Until(() => server.HasExited || Lifecycle.IsReady(data), TimeSpan.FromMinutes(1), "It does not respond");
            if (server.HasExited)
                server.Wait();
        }
        catch (HookException error)
        {
            throw new HookException($"{Preflight.TargetDoesNotStart.Of(journal.Target.Label, error.Message.TrimEnd('.'))}");
        }
        var servers = new ServerPair(options, source, Server.Connect(options, journal.Target.Label, Scratch, ""));
        var facts = CopyFacts.Observe(servers);
        string method = journal.Options.GetValueOrDefault(RestartPlan.Setting, "auto");
        string? obstacle = PhysicalObstacle(servers, facts);
        CopyMethod[] methods = MethodDecision.Foresee(method, BaseBackup.Size(source), facts, obstacle);
        var choice = new MethodChoice(servers, new(servers, facts, methods), initdbTime);
        Report([
            .. choice.Run(hasStandbys: false, folder: null),
            .. method == "physical" ? MethodDecision.Upgrade(method, obstacle) : [],
        ]);
        return planned.Profile! with { Restart = choice.Restart, CopiesFiles = methods.Contains(CopyMethod.Physical) };
    }

    // Only a dump builds every index again.
    private string? PhysicalObstacle(ServerPair servers, CopyFacts facts)
    {
        static string KindOf(Release release) => release.Facts.Libraries.Split(' ')[0];
        return servers.Source.Major == journal.Target.Facts.Major || KindOf(journal.Source) != KindOf(journal.Target)
            ? "the images have the same major version, or different C libraries"
            : PhysicalCopy.SourceObstacle(servers.Source, servers.Target, facts);
    }

    private void Report(List<Finding> findings)
    {
        hook.Report(findings.Where(finding => finding.Severity != Severity.Note));
        foreach (Finding note in findings.Where(finding => finding.Severity == Severity.Note))
            hook.Print($"plan: copy {note.Message}");
    }
}
