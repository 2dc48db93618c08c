using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Finds a server of the host, and prepares its import.</summary>
internal sealed class Import(Hook hook) : IImport
{
    private const string Globals =
        "datadir port server_uuid gtid_mode log_bin bind_address skip_replica_start max_connections thread_handling";
    private const string OwnThreads =
        "SELECT thread_id FROM performance_schema.threads WHERE name <> 'thread/sql/one_connection'";
    private const string Primary =
        "SELECT source_uuid FROM performance_schema.replication_connection_status WHERE service_state = 'ON'";
    private const string WrittenFiles = "SELECT CONCAT(@@secure_file_priv, '/.'), @@slow_query_log_file, @@general_log_file";

    public static readonly Rule LoginFailsOnHost = Rule.Refusal(
        "Cannot log in to the server. {problem}",
        "Set MYSQL_ROOT_PASSWORD, and MYSQL_ROOT_USER for another account, with Set-AppSetting."
    );

    public HostPlan Discover()
    {
        var service = ServiceFacts.Observe(hook);
        service.Check().Require();
        return Discover(Observe(service.Process!));
    }

    public HostPlan Discover(ImportFacts facts)
    {
        // The next step runs mysqld with the options, so they must be supported.
        Finding[] findings = ImportRules.Check(facts, hook.Require("VM_APPLICATION")).Require();
        RestartFacts restart = ObserveRestart(facts.Server, facts.Program, string.Join('\n', HostOptions.ToLines(facts.Options)));
        return ImportPlan.Decide(facts, restart, hook["IMPORT_REPLICAS"] is not null, hook["IMPORT_PRIMARY"]).With(findings);
    }

    public void Prepare()
    {
        var server = HostServer.Origin(hook);
        ObserveRestart(server, hook.Require("IMPORT_SERVER"), hook["IMPORT_OPTIONS"] ?? "").Persist(ClientOf(server));
        server.RemoveRecipeFiles();
    }

    /// <summary>The server may be stopped, so it keeps the recipe's account. The only copy of that password is deleted.</summary>
    public void Revert() => HostServer.Origin(hook).RemoveRecipeFiles();

    public ImportFacts Observe(HostProcess process)
    {
        string banner = process.Account.Command(process.Program, "--no-defaults", "--version").Text();
        StartRules.CheckVersion(banner).Require();
        Version version = StartRules.ParseVersion(banner)!;
        Listener[] listeners = [.. Listener.All().Where(listener => listener.Process == process.Id)];
        string programs = HostServer.ProgramsOf(process.Program);
        string socket = Libc.Resolve(FindSocket(programs, listeners));
        var client = HostClient.Administrator(hook, programs, socket);
        Dictionary<string, string> globals = client.Globals(Globals.Split(' '));
        string data = Libc.Resolve(globals["datadir"]);
        return new(
            new(process.Account, programs, data, globals["port"], socket),
            process.Unit!,
            process.Program,
            version,
            globals,
            HostOptions.Observe(process, version),
            [.. process.Environment.Select(variable => variable.Split('=')[0])],
            listeners.Count(listener => listener.Port > 0),
            client.Column(OwnThreads).Count,
            client.Column(Primary).Find(uuid => uuid != ""),
            [
                .. from log in client.Globals("log_bin_basename", "log_bin_index", "relay_log_basename", "relay_log_index")
                select new LogFile(log.Key, log.Value, Host.IsSameFile(Path.GetDirectoryName(log.Value) ?? "", data)),
            ],
            [
                .. from folder in client.Rows(WrittenFiles)[0].Select(Path.GetDirectoryName)
                where Path.IsPathRooted(folder) && Directory.Exists(folder)
                select Libc.Resolve(folder!),
            ],
            Probe.Observe(ImportRules.Probes, client.Column),
            SocketFolder.Observe(Path.GetDirectoryName(socket)!),
            DataDisk.Observe(data)
        );
    }

    private HostClient ClientOf(HostServer server) => HostClient.Administrator(hook, server.Programs, server.Socket);

    private RestartFacts ObserveRestart(HostServer server, string mysqld, string lines) =>
        RestartFacts.Observe(ClientOf(server), HostOptions.ReadConfigured(server.Account, mysqld, lines, ClientOf(server)));

    private string FindSocket(string programs, Listener[] listeners)
    {
        string problem = "It has no Unix socket.";
        // One of the sockets may be the X Plugin's.
        foreach (Listener socket in listeners.Where(one => one.Port == 0 && !Path.GetFileName(one.Address).Contains("mysqlx")))
        {
            try
            {
                HostClient.Administrator(hook, programs, socket.Address).Execute("SELECT 1 FROM mysql.user LIMIT 1");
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
