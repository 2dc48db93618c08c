using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Hands a version to the imported server, or to a new one on the host.</summary>
internal sealed class Export : IExport
{
    private readonly Hook _hook;
    private readonly StoredServer _stored;
    private readonly HostServer _server;

    // Null if the version returns to the unit from which it was imported.
    private readonly NewService? _new;

    // Only for a MariaDB that does.
    private readonly OriginService? _origin;

    // Null unless it returns with other programs than those imported.
    private readonly ProgramChange? _change;

    public Export(Hook hook)
    {
        (_hook, _stored) = (hook, new(hook));
        var change = ProgramChange.Observe(hook);
        bool CanReplace(string data) => Account.IsCurrent(_stored.User) && Host.CanReplace(data, DataOf(hook));
        _new = ReturnsToOrigin(hook, CanReplace, changesProgram: change is not null) ? null : Describe(hook);
        _change = _new is null ? change : null;
        _server = _new?.Server ?? (ReplacesOrigin ? _stored.Find() with { Data = DataOf(hook) } : _stored.Find());
        if (_change is not null)
            _server = _server with { Programs = HostServer.ProgramsOf(_change.Program) };
        _origin = _new is null ? _server.OnHost.OriginOf(hook, _server, _change) : null;
    }

    // The daemon sets the imported version's data aside.
    private bool ReplacesOrigin => _new is null && !_hook.IsImportedVersion;

    /// <summary>
    /// A later MariaDB returns too, since a host has only one such package. It gets a new unit if it has its own programs on the
    /// host or another user, or if its data cannot take the place of the imported data, as when that is a mount point.
    /// </summary>
    public static bool ReturnsToOrigin(Hook hook, Func<string, bool> canReplace, bool changesProgram = false) =>
        hook.Plan.ImportedData is string data
        && (
            hook.IsImportedVersion
            || ((changesProgram || RunsPackagedMariaDb(hook)) && LogsOf(hook).SequenceEqual(OriginLogs(hook)) && canReplace(data))
        );

    public HostPlan Plan()
    {
        // This first, because it finds that the host's programs are gone.
        OriginFacts? origin = _origin?.Observe();
        var client = HostClient.OfRecipe(_server);
        RestartFacts restart = ObserveRestart(client);
        ExportFacts? facts = _new is null ? null : Observe(_new, client);
        string unit = _new?.Unit ?? _hook.Require("VM_ORIGIN_UNIT");
        CreateLink[] logs = PlaceLogs();
        var plan = new HostPlan(
            Unit: unit,
            Ready: _server.Ping(),
            State: ReplacesOrigin ? [_stored.Data, .. logs.Select(log => log.Target)]
                : facts is null ? null
                : [facts.Folder.Target, .. logs.Select(log => log.Target)],
            SetAside: ReplacesOrigin ? true : null
        )
        {
            ExportRole = restart.Role,
            Advice = [.. origin?.Check().Texts(Severity.Note) ?? [], .. _change?.Notes ?? []],
        };
        return plan.With([
            .. restart.Check(),
            .. ImportRules.MemoryTable.IfAny(client.Column(ImportRules.FilledMemoryTables)),
            .. _new?.Check(facts!).Concat(_server.OnHost.ObserveRuntime(client, isGuest: true).Check())
                ?? origin?.Check()
                ?? [Finding.Note($"{unit} starts again with its own option files, and without MYSQL_NODE_CONFIG.")],
        ]);
    }

    public IEnumerable<Step> Prepare()
    {
        yield return new ServiceStep(null, () =>
            ObserveRestart(HostClient.OfRecipe(_server)).Persist(HostClient.OfRecipe(_server))
        );
        foreach (CreateLink log in PlaceLogs().Where(log => log.Link != log.Target))
            yield return log;
        foreach (Step step in _change?.Prepare() ?? [])
            yield return step;
        if (_origin is not null)
            yield return _origin.KeepSettings();
        yield return DirtyPages.Flush(() => HostClient.OfRecipe(_server));
        if (_new is null)
            yield break;
        yield return new CreateFolder(_new.Folder, "750", IsRoots: true);
        yield return new InstallFile(_new.OptionFile, "640", () => DescribeOptions(_new));
        yield return new InstallUnit(Systemd.FileOf(_new.Unit), () => _new.DescribeUnit(_hook.Require("VM_APPLICATION")));
    }

    public IEnumerable<Step> Finish()
    {
        yield return new ServiceStep($"The accounts {string.Join(", ", Server.Accounts)} are dropped.", DropAccounts);
        yield return new ServiceStep(Step.RemovesRecipeFiles, _server.RemoveRecipeFiles);
        if (_new is not null)
            yield return new EnableUnit(_new.Unit, _hook["VM_ORIGIN_UNIT"]);
        // A package's upgrade may have disabled the unit. Otherwise it starts at boot as it did before.
        if (ReplacesOrigin && (_change is null || _hook["VM_ROOT"] is not null))
            yield return new EnableUnit(_hook.Require("VM_ORIGIN_UNIT"));
        if (_origin is not null)
            yield return new ServiceStep(null, _origin.SetDebianFlag);
    }

    private static bool RunsPackagedMariaDb(Hook hook) =>
        new StoredServer(hook) is { Flavor: "mariadb" } stored
        && (hook["VM_ROOT"] is not null || (Options.Bin.Text(hook) ?? "/usr/bin") == stored.Programs);

    // After the plan, VM_HOST_STATE is where the daemon has moved the folder.
    private static string DataOf(Hook hook) => hook.Require("VM_HOST_STATE").Split(':')[0];

    private static string[] OriginLogs(Hook hook) => new StoredServer(hook).LogFolders;

    // A publisher must not choose where root moves a folder, so only the imported server's count.
    private static string[] LogsOf(Hook hook) => [.. (hook["VM_STATE"] ?? "").Split(':').Skip(1).Intersect(OriginLogs(hook))];

    private static NewService Describe(Hook hook)
    {
        string name = $"{hook.Require("VM_APPLICATION")}-{hook.Require("VM_VERSION")}";
        string? bin = Options.Bin.Text(hook);
        string? prefix = Path.GetFileName(bin) == "bin" ? Path.GetDirectoryName(bin) : bin;
        Dialect dialect = HostFiles.IsFile(Path.Join(DataOf(hook), "aria_log_control")) ? Dialect.MariaDb : Dialect.Mysql;
        string server = dialect.ServerProgram;
        string? program = bin is null
            ? Host.Locate(server) ?? Host.Locate(server, "/usr/libexec")
            : Host.Locate(server, $"{bin}:{Path.Join(prefix, "sbin")}:{Path.Join(prefix, "libexec")}");
        string socket = new StoredServer(hook).Socket ?? Options.SocketPath.Text(hook) ?? $"/run/mysql-{name}/mysqld.sock";
        NewService.CheckHost(Systemd.IsRunning, bin, program, socket).Require();
        Host.CheckProgram(program!).Require();
        string port = hook.Require("VM_PORTS").Split(' ')[0].Replace("tcp/", "");
        return new(
            name,
            program!,
            new(Account.Current, HostServer.ProgramsOf(program!), DataOf(hook), port, socket, dialect.Name)
        )
        {
            Zone = hook["TZ"],
        };
    }

    // The logs' index names their folder. A later version's own folder stays on its disk, so that path may become a link.
    private CreateLink[] PlaceLogs() =>
        [
            .. from log in LogsOf(_hook)
            where _new is not null || ReplacesOrigin
            let index = _hook.Require("VM_STATE").Split(':').IndexOf(log)
            let state = _hook.Require("VM_HOST_STATE").Split(':')[index]
            // The daemon removes its link to the version's folder, or its mount of it.
            let isFree = !HostFiles.Exists(log) || HostFiles.LinkTarget(log) is not null || HostFiles.IsSame(log, state)
            let name = $"{_hook["VM_APPLICATION"]}-{_hook["VM_VERSION"]}-logs{index}"
            select new CreateLink(log, isFree && !Host.CanReplace(log, state) ? ExportFolder.Observe(state, name).Target : log),
        ];

    private string DescribeOptions(NewService service)
    {
        Dictionary<string, string> stated = Configuration.Parse(HostOptions.ReadRelease(_server, _hook));
        var logs = new LogFiles(stated, _hook.Require("VM_STATE").Split(':'));
        IEnumerable<string> moved = logs
            .Plain.ExceptBy(logs.Kept.Select(log => log.Name), log => log.Name)
            .Select(log => Configuration.ToLine(log.Name, log.Value));
        return service.DescribeOptions(
            NewService.ReadRelease(_hook),
            string.Join('\n', [Options.NodeConfig.Text(_hook), .. _server.OnHost.KeptOptions(_server, stated), .. moved])
        );
    }

    private void DropAccounts()
    {
        try
        {
            if (HostFiles.Exists(new StateFolder(_server.Data).Login))
                HostClient.OfRecipe(_server, usesSocket: true).Execute(_server.OnHost.DropAccounts);
        }
        catch (HookException error) when (error.Message.Contains("ERROR 1045 ", StringComparison.Ordinal))
        {
            // The login is denied, so an earlier attempt has dropped the account.
        }
        catch (HookException error)
        {
            throw new HookException($"Drop the accounts {string.Join(", ", Server.Accounts)} yourself. {error.Message}");
        }
    }

    private RestartFacts ObserveRestart(HostClient client) =>
        _server.OnHost.ObserveRestart(client, () => GuestFiles.ReadConfigured(new(_server.Data)));

    private ExportFacts Observe(NewService service, HostClient client)
    {
        Dictionary<string, string> globals = client.Globals("version", "system_time_zone");
        return new(
            (HostFiles.Exists(service.Folder) || HostFiles.Exists(Systemd.FileOf(service.Unit))) && !ExportedRelease.IsUnfinished,
            globals["version"],
            Host.Command(service.Program, "--no-defaults", "--version").Text(),
            globals["system_time_zone"],
            string.Join(' ', NameZone("now"), NameZone("15 January"), NameZone("15 July")),
            ExportFolder.Observe(_server.Data, service.Name)
        );

        string NameZone(string day) =>
            (service.Zone ?? _hook["VM_CARRIED_TZ"]) is string zone
                ? Host.Run("env", $"TZ={zone}", "date", "-d", day, "+%Z")
                : Host.Run("date", "-d", day, "+%Z");
    }
}
