using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Finds a server of the host, and prepares its import.</summary>
internal sealed class Import(Hook hook) : IImport
{
    private const string WrittenFiles = "SELECT CONCAT(@@secure_file_priv, '/.'), @@slow_query_log_file, @@general_log_file";
    private const string Usage =
        "SHOW GLOBAL STATUS WHERE variable_name IN ('Mysqlx_connections_accepted', 'Mysqlx_port', 'Com_backup')";
    private const string QueryLogs = """
        SELECT 'slow_query_log_file', @@slow_query_log_file FROM DUAL WHERE @@GLOBAL.slow_query_log
        UNION SELECT 'general_log_file', @@general_log_file FROM DUAL WHERE @@general_log
        """;

    public static readonly Rule LoginFailsOnHost = Rule.Refusal(
        "Cannot log in to the server. {problem}",
        $"Set MYSQL_ROOT_PASSWORD, and MYSQL_ROOT_USER for another account, with {FrontEnd.Current.SetOption}."
    );

    private readonly StoredServer _stored = new(hook);

    public (string Account, string[] Data) Origin => (_stored.User, [_stored.Data]);

    public HostPlan Discover(ServerSearch search)
    {
        ImportRules.CheckSearch(search).Require();
        return Discover(Observe(search.Process!));
    }

    private HostPlan Discover(ImportFacts facts)
    {
        // The next step runs mysqld with the options, so they must be supported.
        Finding[] findings = ImportRules.Check(facts, hook.Require("VM_APPLICATION")).Require();
        RestartFacts restart = ObserveRestart(facts);
        int? replicas = hook.Plan.Replicas;
        GtidAdoption.CheckMember(facts, restart.ConnectRetry is not null, replicas).Require();
        HostPlan plan = ImportPlan.Decide(facts, restart, replicas is not null, hook.Plan.PrimarySettings).With(findings);
        // Later phases get only the plan's variables.
        return plan with { Replicas = replicas };
    }

    public RestartFacts ObserveRestart(ImportFacts facts) =>
        ObserveRestart(facts.Server, facts.Program, string.Join('\n', HostOptions.ToLines(facts.Options)));

    public IEnumerable<Step> Prepare()
    {
        HostServer server = _stored.Find();
        RestartFacts Restart() => ObserveRestart(server, _stored.Program, _stored.OptionLines);
        foreach (Step step in server.OnHost.PrepareImport(hook, ClientOf(server), Restart))
            yield return step;
        // The guest adds them. An earlier import may have left its own files.
        yield return new ServiceStep(
            $"The recipe adds the local account vmproxy with all privileges. Its files and tmpdir are in {server.Data}/.vmproxy.",
            server.RemoveRecipeFiles,
            server.RemoveRecipeFiles
        );
        yield return DirtyPages.Flush(() => ClientOf(server));
    }

    public IEnumerable<Step> Recover()
    {
        HostServer server = _stored.Find();
        if (RootSocket.IsServed(server.Socket))
            yield return new ServiceStep(null, () => ClientOf(server).Execute(server.OnHost.DropAccounts));
    }

    public ImportFacts Observe(HostProcess process)
    {
        string banner = Host.Command(process.Program, "--no-defaults", "--version").Text();
        StartRules.CheckVersion(banner).Require();
        Version version = StartRules.ParseVersion(banner)!;
        var dialect = Dialect.OfVersion(banner);
        var host = HostDialect.For(dialect);
        Listener[] listeners = [.. Listener.All().Where(listener => listener.Process == process.Id)];
        string programs = HostServer.ProgramsOf(process.Program);
        string socket = HostFiles.RealPath(FindSocket($"{programs}/{dialect.Name}", listeners));
        var client = HostClient.Administrator(hook, $"{programs}/{dialect.Name}", socket);
        Dictionary<string, string> globals = host.Globals(client);
        var server = new HostServer(
            process.Account,
            programs,
            HostFiles.RealPath(globals["datadir"]),
            globals["port"],
            socket,
            dialect.Name
        );
        Dictionary<string, string> status = client.Rows(Usage).ToDictionary(row => row[0], row => row[1]);
        return new(
            server,
            process.Unit!,
            process.Program,
            version,
            globals,
            HostOptions.Read(server, process.Arguments, dialect.OptionGroups(version)),
            [.. process.Environment.Select(variable => variable.Split('=')[0])],
            listeners.Where(listener => listener.Port > 0).DistinctBy(listener => listener.Port).Count(),
            host.CountOwnThreads(client),
            host.FindPrimary(client),
            [.. host.Logs(client, globals).Select(log => ObserveLog(server, new(log.Key, log.Value, IsInData: false)))],
            [
                .. from folder in client.Rows(WrittenFiles)[0].Select(Path.GetDirectoryName)
                where Path.IsPathRooted(folder) && HostFiles.IsFolder(folder)
                select HostFiles.RealPath(folder!),
            ],
            host.Find(client),
            SocketFolder.Observe(Path.GetDirectoryName(socket)!, Path.GetFileName(socket)),
            DataDisk.Observe(server.Data),
            client.CountReplicas()
        )
        {
            Arguments = process.Arguments,
            HasIdleXPort =
                status.GetValueOrDefault("Mysqlx_connections_accepted") == "0"
                && listeners.Any(listener => $"{listener.Port}" == status.GetValueOrDefault("Mysqlx_port")),
            HasBackupJob = status.GetValueOrDefault("Com_backup", "0") != "0",
            Runtime = host.ObserveRuntime(client, isGuest: false),
            ExternalLogins = [.. host.UsersOf(client, "pam|gssapi|ldap|kerberos")],
            UnlistedUsers = PeerUsers.FindUnlisted(host.UsersOf(client, "socket")),
            Certificates = [.. ImportFacts.FindTlsFiles(globals, server.Data).Select(CertificateFile.Observe)],
            QueryLogs = client.Rows(QueryLogs).ToDictionary(row => row[0], row => row[1]),
            Package = FindPackage(dialect),
        };
    }

    private static string? FindPackage(Dialect dialect) =>
        HostFiles
            .Entries("/var/lib/dpkg/info", $"{dialect.Name}*-server*.postrm")
            .Where(script => HostFiles.ReadOrEmpty(script).Contains("/var/lib/mysql", StringComparison.Ordinal))
            .Select(Path.GetFileNameWithoutExtension)
            .FirstOrDefault();

    private static LogFile ObserveLog(HostServer server, LogFile log) =>
        HostFiles.IsSame(log.Folder, server.Data)
            ? log with
            {
                IsInData = true,
            }
            : log with
            {
                HasOwnFolder =
                    HostFiles.Status(log.Folder) is { } folder
                    && folder.User == HostFiles.Status(server.Data)?.User
                    && HostFiles.RealPath(log.Folder) == log.Folder,
            };

    private HostClient ClientOf(HostServer server) => HostClient.Administrator(hook, server.Client, server.Socket);

    private RestartFacts ObserveRestart(HostServer server, string mysqld, string lines) =>
        server.OnHost.ObserveRestart(ClientOf(server), () => HostOptions.ReadConfigured(mysqld, lines, ClientOf(server)));

    private string FindSocket(string client, Listener[] listeners)
    {
        string problem = "It has no Unix socket.";
        // One of the sockets may be the X Plugin's.
        foreach (Listener socket in listeners.Where(one => one.Port == 0 && !Path.GetFileName(one.Address).Contains("mysqlx")))
        {
            try
            {
                HostClient.Administrator(hook, client, socket.Address).Execute("SELECT 1 FROM mysql.user LIMIT 1");
                return socket.Address;
            }
            catch (HookException error)
            {
                problem = error.Message;
            }
        }
        throw new HookException($"{LoginFailsOnHost.Of(problem)}");
    }
}
