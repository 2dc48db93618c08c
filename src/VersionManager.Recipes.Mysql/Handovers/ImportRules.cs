using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>What keeps a host's server from running in a guest as it does now.</summary>
internal static class ImportRules
{
    // Only MySQL caches the number of rows, and only it runs the comment.
    public const string FilledMemoryTables = $"""
        SET @vmproxy = 1 /*!80000 , information_schema_stats_expiry = 0 */;
        SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables
        WHERE engine = 'MEMORY' AND table_schema <> 'information_schema' AND table_rows > 0 {InvokerViews.Skip}
        """;

    // GuestOptions.Processes, which no setting changes.
    private const int GuestTasks = 4096;

    // An allowance for the guest's agent, hooks, and the second mysqld of a copy.
    private const int RecipeTasks = 100;

    public static readonly Rule ImportNeedsSystemd = Rule.Refusal("The mysql recipe imports only a server that systemd runs.");
    public static readonly Rule UnitNotRunning = Rule.Refusal("{unit} is not running.", "Start it first.");
    public static readonly Rule NoServerAtPort = Rule.Refusal("No mysqld listens on port {port}.");
    public static readonly Rule NotMainProcess = Rule.Refusal("The server at port {port} is not the main process of a unit.");
    public static readonly Rule ProgramReplaced = Rule.Refusal(
        "The server's program has been replaced.",
        "Restart the server first."
    );
    public static readonly Rule OtherProgram = Rule.Refusal("The unit runs {program}, not mysqld or mariadbd.");

    public static readonly Rule GtidsOff = Rule.Refusal(
        "The server has no binary log, or its GTIDs were turned off after an earlier import.",
        "Restart it with log_bin, and see 'Enabling GTID Transactions Online' in MySQL's manual."
    );
    public static readonly Rule BindAddress = Rule.Refusal(
        "A guest serves TCP at 127.0.0.1 or at every address of its node.",
        "Change bind_address, and use the host's firewall."
    );
    public static readonly Rule SocketInData = Rule.Refusal(
        "The socket {path} must be outside the data directory.",
        "Set socket = /run/mysqld/mysqld.sock, and restart the server."
    );
    public static readonly Rule ExternalLog = Rule.Refusal(
        "{variable} is {path}, but each version needs those logs in its data directory or in a separate folder of their own.",
        "Use a folder that the server's user owns, and name it without symbolic links in the option and in the index file."
    );
    public static readonly Rule ExternalPathOption = Rule.Refusal(
        "These options are not supported: {options}.",
        "Move those files into the data directory, and remove the options."
    );
    public static readonly Rule MemoryTable = Rule.Refusal(
        "A restart would empty these MEMORY tables: {tables}.",
        "To keep their rows, run ALTER TABLE name ENGINE = InnoDB for each. You can change them back afterwards."
    );
    public static readonly Rule AccountTaken = Rule.Refusal(
        "The recipe needs these account names: {accounts}.",
        "Rename them with RENAME USER."
    );
    public static readonly Rule OtherPortsClose = Rule.Warning(
        Harm.Access,
        "Only port {port} stays open, and not that of the X Protocol or of administrators.",
        "Move their clients to it. Then set mysqlx = OFF, remove admin_address or extra_port, and restart the server."
    );
    public static readonly Rule VariablesLostAtImport = Rule.Warning(
        Harm.None,
        "Only the imported version keeps the server's LD_PRELOAD.",
        "If later versions need that library, set the variable in their releases."
    );
    public static readonly Rule ExternalLogin = Rule.Warning(
        Harm.Access,
        "A guest lacks the host's passwords, keytab and login daemons, so these users may be denied: {users}.",
        "Give them a password in the server."
    );
    public static readonly Rule PurgeDeletesData = Rule.Warning(
        Harm.None,
        "Purging the package {package}, also by 'apt autoremove --purge', can delete {folders}.",
        "It asks only about /var/lib/mysql."
    );
    public static readonly Rule TaskLimit = Rule.Warning(
        Harm.None,
        "max_connections is {value}, but a guest's limit of {limit} processes and threads allows about {count} connections.",
        "The limit cannot be raised, and hooks also fail when it is reached. Lower max_connections."
    );

    public static readonly Probe[] Probes =
    [
        // A replica would take the old marker for the new one.
        new(GtidsOff, $"SELECT 1 FROM DUAL WHERE @@gtid_mode = 'OFF' AND GTID_SUBSET('{GtidAdoption.Marker}', @@gtid_executed)"),
        new(ServerFacts.ExternalDataFile, ServerFacts.ExternalFiles),
        new(
            ExternalPathOption,
            """
            SELECT variable_name FROM performance_schema.global_variables
            WHERE variable_name RLIKE '^(init_file|keyring_.*|innodb_.*(_dir|_directory|_directories|_path))$'
                AND variable_value LIKE '/%'
            """
        ),
        new(ServerFacts.NamedChannel, "SELECT channel_name FROM mysql.slave_master_info WHERE channel_name <> ''"),
        new(MemoryTable, "SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables WHERE engine = 'MEMORY'"),
        new(
            AccountTaken,
            $"""
            SELECT CONCAT(user, '@', host) FROM mysql.user
            WHERE user = '{Server.Account}' AND NOT user_attributes->>'$.metadata.comment' <=> 'VersionManager'
            """
        ),
    ];

    public static Finding[] CheckSearch(ServerSearch search) =>
        search switch
        {
            { HasSystemd: false } => [ImportNeedsSystemd.Of()],
            { Unit: null, Process: not { Name: "mysqld" or "mariadbd" } } => [NoServerAtPort.Of(search.Port)],
            { Process: null } => [UnitNotRunning.Of(search.Unit)],
            { Process.Unit: null } => [NotMainProcess.Of(search.Port)],
            { Process.IsReplaced: true } => [ProgramReplaced.Of()],
            { Process.Program: var program } when Path.GetFileName(program) is not ("mysqld" or "mariadbd") =>
            [
                OtherProgram.Of(program),
            ],
            _ => [],
        };

    public static Finding[] Check(ImportFacts facts, string application) =>
        [
            .. HostRules.Plain(facts.Server.Data, facts.Server.Programs, facts.Server.Socket),
            .. HostRules.Plain(facts.LogFolders),
            .. CheckServer(facts),
            .. Probes.Where(probe => probe.Rule != GtidsOff).SelectMany(probe => probe.Check(facts.Found)),
            .. facts.SocketFolder.Check("777"),
            .. ExternalLogin.IfAny(facts.ExternalLogins),
            .. PeerUsers.Check(facts.UnlistedUsers),
            .. facts.Disk.Check(application),
            .. CheckFileExchange(facts, application),
            .. CheckPurge(facts),
            // The plan shares any other folder.
            .. HostRules.CheckLogs(application, facts.QueryLogs.Values.Where(log => Path.GetDirectoryName(log) is "/" or "/tmp")),
            .. HostOptions.Check(facts.Options),
        ];

    private static Finding[] CheckPurge(ImportFacts facts)
    {
        string[] folders =
        [
            .. from folder in facts.LogFolders.Prepend(facts.Server.Data)
            where folder.IsAtOrBelow("/var/lib/mysql") || folder.IsAtOrBelow("/var/log/mysql")
            select folder,
        ];
        return PurgeDeletesData.When(facts.Package is not null && folders is not [], facts.Package, folders);
    }

    // The plan shares any other folder that secure_file_priv names.
    private static Finding[] CheckFileExchange(ImportFacts facts, string application) =>
        facts.Globals.GetValueOrDefault("secure_file_priv")?.TrimEnd('/') is "" or "/tmp"
            ? [HostRules.FilesNeedSharedFolder.Of("INTO OUTFILE, LOAD DATA INFILE or mysqldump --tab", application)]
            : [];

    private static IEnumerable<Finding> CheckServer(ImportFacts facts)
    {
        (HostServer server, Dictionary<string, string> globals) = (facts.Server, facts.Globals);
        bool hasLog = server.OnHost.GetsLog(globals);
        if (!hasLog || facts.Found.ContainsKey(GtidsOff.Id))
            yield return GtidsOff.Of();
        if (globals.GetValueOrDefault("wsrep_on") == "ON")
            yield return MariaDbStart.Galera.Of();
        if (globals["bind_address"] is not ("" or "*" or "::" or "0.0.0.0" or "127.0.0.1") || server.Port == "0")
            yield return BindAddress.Of();
        if (server.Socket.StartsWith($"{server.Data}/", StringComparison.Ordinal))
            yield return SocketInData.Of(server.Socket);
        foreach (LogFile log in facts.Logs.Where(log => hasLog && !log.IsInData && !CanKeep(log)))
            yield return ExternalLog.Of(log.Variable, log.Path);
        if (facts.Listeners - (facts.HasIdleXPort ? 1 : 0) > 1)
            yield return OtherPortsClose.Of(server.Port);
        else if (facts.Listeners > 1)
            yield return Finding.Note("The port of the X Protocol closes. No client has used it since the server's start.");
        if (facts.Environment.Any(name => name is "LD_PRELOAD"))
            yield return VariablesLostAtImport.Of();
        int wanted = int.Parse(globals["max_connections"], CultureInfo.InvariantCulture);
        int possible = GuestTasks - RecipeTasks - facts.OwnThreads;
        if (wanted > possible && globals["thread_handling"] == "one-thread-per-connection")
            yield return TaskLimit.Of(wanted, GuestTasks, possible);

        bool CanKeep(LogFile log) => log.HasOwnFolder && !log.Folder.IsBelow(server.Data) && !server.Data.IsBelow(log.Folder);
    }
}
