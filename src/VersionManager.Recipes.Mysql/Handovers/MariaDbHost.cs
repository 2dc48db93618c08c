using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

internal sealed class MariaDbHost : HostDialect
{
    private const string Needed =
        "datadir port server_id log_bin bind_address max_connections thread_handling wsrep_on pid_file log_bin_basename "
        + "log_bin_index relay_log_basename relay_log_index secure_file_priv "
        + ImportFacts.TlsVariables;

    private static readonly Probe[] Probes =
    [
        new(
            ServerFacts.ExternalDataFile,
            $"""
            SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables WHERE create_options LIKE '%DIRECTORY=%'
                {InvokerViews.Skip}
            UNION SELECT filename FROM information_schema.innodb_sys_tablespaces
                WHERE filename LIKE '/%' AND LOCATE(@@datadir, filename) <> 1
            """
        ),
        new(
            ImportRules.ExternalPathOption,
            """
            SELECT LOWER(variable_name) FROM information_schema.system_variables
            WHERE variable_name RLIKE '^(init_file|(innodb|aria)_.*(_dir|_directory|_path))$'
                AND global_value LIKE '/%' AND global_value_origin <> 'COMPILE-TIME'
            """
        ),
        new(ImportRules.MemoryTable, ImportRules.FilledMemoryTables),
        // MariaDB's accounts have no comment. Only the recipe has one for a guest's address.
        new(
            ImportRules.AccountTaken,
            $"""
            SELECT CONCAT(user, '@', host) FROM mysql.global_priv
            WHERE user = '{Server.Account}'
                AND NOT EXISTS (SELECT 1 FROM mysql.global_priv WHERE user = '{Server.Account}' AND host = '169.254.77.1')
            """
        ),
    ];

    public override string AdminProgram => "mariadb-admin";

    public override string IdVariable => "server_id";

    public override string Defaults => MariaDbStart.Defaults;

    public override string[] ReleaseGroups => ["--mysqld"];

    /// <summary>A switch is ON or OFF. A variable that this build lacks is left out.</summary>
    public override Dictionary<string, string> Globals(HostClient client)
    {
        string[] names = [.. Needed.Split(' '), .. MariaDbSettings.OfRecipe([]).Keys];
        return client
            .Rows("SHOW GLOBAL VARIABLES")
            .Where(row => names.Contains(row[0]))
            .ToDictionary(row => row[0], row => row[1]);
    }

    /// <summary>A relay log without a name has that of the pid file.</summary>
    public override Dictionary<string, string> Logs(HostClient client, Dictionary<string, string> globals)
    {
        string relay = Path.Join(globals["datadir"], $"{Path.GetFileNameWithoutExtension(globals["pid_file"])}-relay-bin");
        relay = globals["relay_log_basename"] is [_, ..] named ? named : relay;
        Dictionary<string, string> logs = new()
        {
            ["log_bin_basename"] = globals["log_bin_basename"],
            ["log_bin_index"] = globals["log_bin_index"],
            ["relay_log_basename"] = relay,
            ["relay_log_index"] = globals["relay_log_index"] is [_, ..] index ? index : $"{relay}.index",
        };
        return logs.Where(log => log.Value != "").ToDictionary();
    }

    public override string? FindPrimary(HostClient client) =>
        client.Records("SHOW SLAVE STATUS").Find(status => status["Slave_IO_Running"] == "Yes")?["Master_Server_Id"];

    public override Dictionary<string, List<string>> Find(HostClient client)
    {
        Dictionary<string, List<string>> found = Probe.Observe(Probes, client.Column);
        if (client.Column("SHOW ALL SLAVES STATUS").FindAll(name => name != "") is [_, ..] named)
            found[ServerFacts.NamedChannel.Id] = named;
        return found;
    }

    // An allowance. The thread pool for background work grows and shrinks.
    public override int CountOwnThreads(HostClient client) => 50;

    // An account can have several plugins.
    public override List<string> UsersOf(HostClient client, string plugins) =>
        client.Column($"SELECT DISTINCT user FROM mysql.global_priv WHERE JSON_EXTRACT(priv, '$**.plugin') RLIKE '{plugins}'");

    /// <summary>MariaDB's variables are <see cref="RuntimeOptions"/>.</summary>
    public override RestartFacts ObserveRestart(HostClient client, Func<List<string>> configured) =>
        new(
            [],
            client.Records("SHOW SLAVE STATUS") is [var status]
                ? long.Parse(status["Connect_Retry"], CultureInfo.InvariantCulture)
                : null
        );

    public override RuntimeOptions ObserveRuntime(HostClient client, bool isGuest) => RuntimeOptions.Observe(client, isGuest);

    public override Finding[] DescribeImport(ImportFacts facts, bool isReplica) =>
        [
            .. MariaDbSettings.Describe(facts.Globals, facts.Options, facts.Runtime),
            Finding.Note("An upgrade copies the data with mariadb-backup."),
        ];

    public override OriginService OriginOf(Hook hook, HostServer server, ProgramChange? change) => new(hook, server, change);

    public override string[] KeptOptions(HostServer server, Dictionary<string, string> stated) =>
        [
            "ignore_db_dirs = .vmproxy",
            .. ObserveRuntime(HostClient.OfRecipe(server), isGuest: true).Lines(),
            .. MariaDbStart.Forced(stated),
        ];
}
