using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Asks a host's MariaDB for the <see cref="ImportFacts"/> that MySQL has elsewhere.</summary>
internal static class MariaDbServer
{
    /// <summary>An allowance. Its thread pool for background work grows and shrinks.</summary>
    public const int OwnThreads = 50;

    private const string Needed =
        "datadir port server_id log_bin bind_address max_connections thread_handling wsrep_on pid_file log_bin_basename "
        + "log_bin_index relay_log_basename relay_log_index secure_file_priv";

    private static readonly Probe[] Probes =
    [
        new(
            ServerFacts.ExternalDataFile,
            """
            SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables WHERE create_options LIKE '%DIRECTORY=%'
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
        new(
            ImportRules.MemoryTable,
            """
            SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables
            WHERE engine = 'MEMORY' AND table_schema <> 'information_schema' AND table_rows > 0
            """
        ),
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

    /// <summary>A switch is ON or OFF. A variable that this build lacks is left out.</summary>
    public static Dictionary<string, string> Globals(HostClient client)
    {
        string[] names = [.. Needed.Split(' '), .. MariaDbSettings.OfRecipe([]).Keys];
        return client
            .Rows("SHOW GLOBAL VARIABLES")
            .Where(row => names.Contains(row[0]))
            .ToDictionary(row => row[0], row => row[1]);
    }

    /// <summary>The paths of the logs, by their variables. A relay log without a name has that of the pid file.</summary>
    public static Dictionary<string, string> Logs(Dictionary<string, string> globals)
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

    /// <summary>The server id of the primary to which it is connected, or null.</summary>
    public static string? FindPrimary(HostClient client) =>
        client.Records("SHOW SLAVE STATUS").Find(status => status["Slave_IO_Running"] == "Yes")?["Master_Server_Id"];

    /// <summary>What <see cref="ImportRules.Probes"/> would find.</summary>
    public static Dictionary<string, List<string>> Find(HostClient client)
    {
        Dictionary<string, List<string>> found = Probe.Observe(Probes, client.Column);
        if (client.Column("SHOW ALL SLAVES STATUS").FindAll(name => name != "") is [_, ..] named)
            found[ServerFacts.NamedChannel.Id] = named;
        return found;
    }
}
