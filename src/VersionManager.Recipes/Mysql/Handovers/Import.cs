using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Finds a server of the host, and prepares its import.</summary>
internal sealed class Import(Hook hook) : IImport
{
    private const string Globals =
        "datadir port server_uuid gtid_mode log_bin bind_address skip_replica_start max_connections thread_handling "
        + "enforce_gtid_consistency secure_file_priv";
    private const string Logs = "log_bin_basename log_bin_index relay_log_basename relay_log_index";
    private const string OwnThreads =
        "SELECT thread_id FROM performance_schema.threads WHERE name <> 'thread/sql/one_connection'";
    private const string Primary =
        "SELECT source_uuid FROM performance_schema.replication_connection_status WHERE service_state = 'ON'";
    private const string WrittenFiles = "SELECT CONCAT(@@secure_file_priv, '/.'), @@slow_query_log_file, @@general_log_file";

    public static readonly Rule LoginFailsOnHost = Rule.Refusal(
        "Cannot log in to the server. {problem}",
        "Set MYSQL_ROOT_PASSWORD, and MYSQL_ROOT_USER for another account, with Set-AppSetting."
    );

    public (string Account, string[] Data) Origin => (hook.Require("ORIGIN_ACCOUNT"), [hook.Require("ORIGIN_DATA")]);

    public HostPlan Discover(ServerSearch search)
    {
        ImportRules.CheckSearch(search).Require();
        return Discover(Observe(search.Process!));
    }

    private HostPlan Discover(ImportFacts facts)
    {
        // The next step runs mysqld with the options, so they must be supported.
        Finding[] findings = ImportRules.Check(facts, hook.Require("VM_APPLICATION")).Require();
        RestartFacts restart = ObserveRestart(facts.Server, facts.Program, string.Join('\n', HostOptions.ToLines(facts.Options)));
        string? replicas = hook["IMPORT_REPLICAS"];
        GtidAdoption.CheckMember(facts, restart.ConnectRetry is not null, replicas).Require();
        HostPlan plan = ImportPlan.Decide(facts, restart, replicas is not null, hook["IMPORT_PRIMARY"]).With(findings);
        // Later phases get only the plan's variables.
        return plan with
        {
            Variables = new Dictionary<string, string>(plan.Variables!) { ["IMPORT_REPLICAS"] = replicas ?? "" },
        };
    }

    public IEnumerable<Step> Prepare()
    {
        var server = HostServer.Origin(hook);
        if (!server.IsMariaDb)
            yield return new ServiceStep(null, () => PersistSettings(server));
        // The guest adds them. An earlier import may have left its own files.
        yield return new ServiceStep(
            $"The recipe adds the local account vmproxy with all privileges. Its files and tmpdir are in {server.Data}/.vmproxy.",
            server.RemoveRecipeFiles,
            server.RemoveRecipeFiles
        );
    }

    public IEnumerable<Step> Recover()
    {
        var server = HostServer.Origin(hook);
        if (RootSocket.IsServed(server.Socket))
            yield return new ServiceStep(null, () => ClientOf(server).DropRecipeAccounts(server.IsMariaDb));
    }

    private void PersistSettings(HostServer server)
    {
        GtidAdoption.Begin(ClientOf(server), hook["IMPORT_ROLE"] == "replica", hook["IMPORT_REPLICAS"]);
        ObserveRestart(server, hook.Require("IMPORT_SERVER"), hook["IMPORT_OPTIONS"] ?? "").Persist(ClientOf(server));
    }

    private ImportFacts Observe(HostProcess process)
    {
        string banner = Host.Command(process.Program, "--no-defaults", "--version").Text();
        StartRules.CheckVersion(banner).Require();
        Version version = StartRules.ParseVersion(banner)!;
        bool isMariaDb = banner.Contains("MariaDB", StringComparison.Ordinal);
        Listener[] listeners = [.. Listener.All().Where(listener => listener.Process == process.Id)];
        string programs = HostServer.ProgramsOf(process.Program);
        string socket = HostFiles.RealPath(FindSocket(HostServer.ClientIn(programs, isMariaDb), listeners));
        var client = HostClient.Administrator(hook, HostServer.ClientIn(programs, isMariaDb), socket);
        Dictionary<string, string> globals = isMariaDb ? MariaDbServer.Globals(client) : client.Globals(Globals.Split(' '));
        var server = new HostServer(
            process.Account,
            programs,
            HostFiles.RealPath(globals["datadir"]),
            globals["port"],
            socket,
            isMariaDb
        );
        string[] groups = isMariaDb ? ["--mysqld"] : ["--show", "mysqld", "server", $"mysqld-{version.ToString(2)}"];
        Dictionary<string, string> logs = isMariaDb ? MariaDbServer.Logs(globals) : client.Globals(Logs.Split(' '));
        return new(
            server,
            process.Unit!,
            process.Program,
            version,
            globals,
            HostOptions.Read(server, process.Arguments, groups),
            [.. process.Environment.Select(variable => variable.Split('=')[0])],
            listeners.Where(listener => listener.Port > 0).DistinctBy(listener => listener.Port).Count(),
            isMariaDb ? MariaDbServer.OwnThreads : client.Column(OwnThreads).Count,
            isMariaDb ? MariaDbServer.FindPrimary(client) : client.Column(Primary).Find(uuid => uuid != ""),
            [.. logs.Select(log => ObserveLog(server, new(log.Key, log.Value, IsInData: false)))],
            [
                .. from folder in client.Rows(WrittenFiles)[0].Select(Path.GetDirectoryName)
                where Path.IsPathRooted(folder) && HostFiles.IsFolder(folder)
                select HostFiles.RealPath(folder!),
            ],
            isMariaDb ? MariaDbServer.Find(client) : Probe.Observe(ImportRules.Probes, client.Column),
            SocketFolder.Observe(Path.GetDirectoryName(socket)!, Path.GetFileName(socket)),
            DataDisk.Observe(server.Data),
            isMariaDb ? new(process.Arguments, RuntimeOptions.Observe(client, isGuest: false)) : null,
            client.CountReplicas()
        )
        {
            ExternalLogins = [.. UsersOf("pam|gssapi|ldap|kerberos")],
            UnlistedUsers = PeerUsers.FindUnlisted(UsersOf("socket")),
        };

        // An account of MariaDB can have several plugins.
        List<string> UsersOf(string plugins) =>
            client.Column(
                isMariaDb
                    ? $"SELECT DISTINCT user FROM mysql.global_priv WHERE JSON_EXTRACT(priv, '$**.plugin') RLIKE '{plugins}'"
                    : $"SELECT DISTINCT user FROM mysql.user WHERE plugin RLIKE '{plugins}'"
            );
    }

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
                    && folder.Owner == HostFiles.Status(server.Data)?.Owner
                    && HostFiles.RealPath(log.Folder) == log.Folder,
            };

    private HostClient ClientOf(HostServer server) =>
        HostClient.Administrator(hook, HostServer.ClientIn(server.Programs, server.IsMariaDb), server.Socket);

    private RestartFacts ObserveRestart(HostServer server, string mysqld, string lines) =>
        server.IsMariaDb
            ? RestartFacts.OfMariaDb(ClientOf(server))
            : RestartFacts.Observe(ClientOf(server), HostOptions.ReadConfigured(mysqld, lines, ClientOf(server)));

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
