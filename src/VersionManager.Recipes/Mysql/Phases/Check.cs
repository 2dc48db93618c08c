using System.Globalization;
using System.Net;
using System.Net.Sockets;
using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Phases;

/// <summary>The check hook: names what cannot be copied, and what will change.</summary>
internal sealed class Check(ServerPair servers)
{
    private const string Table = "CONCAT(table_schema, '.', table_name)";
    private const string UserTables = $"SELECT {Table} FROM information_schema.tables WHERE table_schema {Catalog.OfUsers}";

    private static readonly (string Name, string Value)[] Required =
    [
        ("gtid_mode", "ON"),
        ("log_bin", "1"),
        ("log_replica_updates", "1"),
        ("binlog_format", "ROW"),
        ("performance_schema", "1"),
        ("show_gipk_in_create_table_and_information_schema", "1"),
        ("replica_skip_errors", "OFF"),
    ];

    private static readonly (string What, string Query)[] Unsupported =
    [
        ("Tables outside InnoDB", $"{UserTables} AND engine <> 'InnoDB'"),
        // mysqldump escapes them twice.
        (
            "Quotes and backslashes in a schema's name",
            "SELECT schema_name FROM information_schema.schemata WHERE HEX(schema_name) RLIKE '^(..)*(22|27|5C)'"
        ),
        (
            "TLS files in the data directory, other than NAME.pem,",
            """
            SELECT variable_value FROM performance_schema.global_variables
            WHERE variable_name RLIKE '^ssl_(ca|cert|key|crl)(path)?$'
                AND REPLACE(variable_value, @@datadir, '') NOT RLIKE '^(/.*|[^/]+[.]pem|)$'
            """
        ),
        ("Full-text stopword tables", "SELECT @@innodb_ft_server_stopword_table AS name HAVING name <> ''"),
        ("Encrypted tables", $"{UserTables} AND create_options LIKE '%ENCRYPTION=_Y%'"),
        (
            "General tablespaces",
            "SELECT name FROM information_schema.innodb_tablespaces WHERE space_type = 'General' AND name <> 'mysql'"
        ),
        ("Files outside the data directory", "SELECT path FROM information_schema.innodb_datafiles WHERE path LIKE '/%'"),
        (
            "Resource groups",
            "SELECT resource_group_name FROM information_schema.resource_groups WHERE resource_group_name NOT RLIKE '^(USR|SYS)_'"
        ),
        (
            "Replication filters",
            "SELECT filter_name FROM performance_schema.replication_applier_filters WHERE filter_rule <> '' "
                + "UNION SELECT filter_name FROM performance_schema.replication_applier_global_filters WHERE filter_rule <> ''"
        ),
        (
            "Group Replication and named channels",
            $"SELECT channel_name FROM mysql.slave_master_info WHERE channel_name NOT IN ('', '{Server.Account}')"
        ),
        (
            "Channels that are delayed, check privileges or keys, ignore servers, fail over, or lack SOURCE_AUTO_POSITION",
            """
            SELECT host FROM mysql.slave_master_info JOIN mysql.slave_relay_log_info USING (channel_name)
            WHERE host <> '' AND (sql_delay OR privilege_checks_username IS NOT NULL OR ignored_server_ids <> '0'
                OR require_table_primary_key_check <> 'STREAM' OR source_connection_auto_failover OR NOT enabled_auto_position)
            """
        ),
    ];

    private readonly List<string> _problems = [];

    /// <summary>The hosts that read a server's binary log, apart from the other version.</summary>
    public static List<string> Replicas(Session server) =>
        server.Column(
            $"SELECT host FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%' AND user <> '{Server.Account}'"
        );

    public void Run()
    {
        servers.Hook.Choice("MYSQL_CONVERT_JSON", "no", "yes", "no");
        servers.Hook.Number("MYSQL_COPY_RATE_MB", 0);
        servers.Hook.Number("MYSQL_VERIFY_RATE_MB", 0);
        CheckServer(servers.Source);
        CheckServer(servers.Target);
        _problems.AddRange(Configuration.FindUnsupported(servers.Source.Pairs(Settings.Persisted)));
        CheckRemovedFeatures();
        CheckRole();
        CheckKnownIssues();
        if (_problems.Count > 0)
            throw new HookException(string.Join(' ', _problems.Distinct()));
        new Settings(servers).Report();
        string? reason = Precopy.FindReasonToCopy(servers) ?? Verifier.Describe(Ledger.Load(servers).Differences);
        string? obstacle = reason is null ? null : PhysicalCopy.FindObstacle(servers);
        CheckLogicalCopy(obstacle);
        if (reason is null)
        {
            servers.Hook.Print($"{servers.Target.Name} catches up by replication.");
            return;
        }
        if (StoredPrograms.FindUnparsable(servers.Source, servers.Target) is [_, ..] programs)
            throw new HookException(
                $"{servers.Target.Name} cannot parse these stored programs: {Names.List(programs)}. "
                    + "Quote its reserved words, and replace statements that it lacks, such as SHOW SLAVE STATUS."
            );
        long size = obstacle is null ? PhysicalCopy.Size(servers.Source) : Catalog.Size(servers.Source);
        if (Files.FreeBytes(servers.TargetState.Data) < size + PhysicalCopy.Reserve)
            throw new HookException(
                $"{servers.Target.Name} needs {CopyMeter.Size(size + PhysicalCopy.Reserve)} of free space for the copy."
            );
        servers.Hook.Print($"{reason} About {CopyMeter.Size(size)} will be copied.");
    }

    // The way back is a logical copy whenever replication has broken.
    private void CheckLogicalCopy(string? obstacle)
    {
        if (obstacle is null && !servers.Cutover.IsForward)
            return;
        string[] limits = [.. LogicalLimits.Find(servers.Source, servers.Hook)];
        if (obstacle is null)
            Array.ForEach(limits, limit => servers.Hook.Warn($"A rollback that copies everything will fail because of {limit}"));
        else if (limits.Length > 0)
            throw new HookException(
                $"The copy is logical, because {obstacle}. It cannot take {string.Join(" Nor can it take ", limits)}"
            );
        else
            servers.Hook.Warn($"The copy is logical, because {obstacle}. Events, schema changes and grants wait until it ends.");
    }

    private void CheckKnownIssues()
    {
        (Session source, Session target) = (servers.Source, servers.Target);
        // A rollback is not the time for advice.
        Version[] versions = servers.Cutover.IsForward ? [source.Version, target.Version] : [target.Version];
        foreach ((bool isFatal, string message) in KnownIssues.Find(versions, query => source.Column(query)))
        {
            if (isFatal)
                _problems.Add(message);
            else if (servers.Cutover.IsForward)
                servers.Hook.Warn(message);
        }
        int Id(Session server) => int.Parse(server.Value("SELECT @@server_id & 255"), CultureInfo.InvariantCulture);
        if (Id(target) < Id(source) && ShortUuids.WouldGoBack(servers))
            _problems.Add("Clients use UUID_SHORT(), which would go back. Give both versions the same server_id.");
    }

    private void Refuse(string problem, IEnumerable<string> names)
    {
        if (names.ToList() is [_, ..] found)
            _problems.Add($"{problem}: {Names.List(found)}.");
    }

    private void CheckServer(Session server)
    {
        Refuse(
            $"{server.Name} needs these settings",
            Required.Where(one => server.Global(one.Name) != one.Value).Select(one => $"{one.Name} = {one.Value}")
        );
        Refuse($"To notice writes to a stale version, {server.Name} needs these on", server.Column(Observer.BlindSpots));
        List<string[]> status = server.Rows(Privileges.Is80(server) ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
        Refuse("Binary log filters are not supported", status.SelectMany(row => row[2..4]).Where(schemas => schemas != ""));
        // The target's own tables and channels will be replaced.
        foreach (
            (string what, string query) in Unsupported.Where(one => server == servers.Source || one.What == "Replication filters")
        )
            Refuse($"{what} are not supported", server.Column(query));
    }

    private void CheckRemovedFeatures()
    {
        const string Plugins = "SELECT plugin_name FROM information_schema.plugins WHERE plugin_status = 'ACTIVE'";
        const string Keywords = "SELECT word FROM information_schema.keywords";
        (Session source, Session target) = (servers.Source, servers.Target);
        HashSet<string> available = new(
            [.. target.Column(Plugins), .. source.Column("SELECT name FROM mysql.plugin")],
            StringComparer.OrdinalIgnoreCase
        );
        foreach (
            string plugin in source.Column("SELECT DISTINCT plugin FROM mysql.user").Where(name => !available.Contains(name))
        )
        {
            string remedy = plugin == "mysql_native_password" ? "Put mysql_native_password = ON in" : "Load it in";
            Refuse(
                $"{target.Name} has {plugin} disabled. {remedy} its my.cnf, or change these accounts to caching_sha2_password",
                source.Column("SELECT CONCAT(user, '@', host) FROM mysql.user WHERE plugin = ?", plugin)
            );
        }
        Refuse(
            $"{target.Name} does not load these plugins",
            source.Column($"{Plugins} AND plugin_library <> 'mysql_clone.so'").Where(name => !available.Contains(name))
        );
        if (source.Global("lower_case_table_names") != target.Global("lower_case_table_names"))
            _problems.Add("Both versions need the same lower_case_table_names.");
        const string Columns = $"FROM information_schema.columns WHERE table_schema {Catalog.OfUsers}";
        if (Privileges.Is80(target))
            Refuse(
                "MySQL 8.0 cannot hold GTIDs with tags",
                source.Executed.Split(':').Skip(1).Where(part => !char.IsAsciiDigit(part[0]))
            );
        else
            Refuse(
                "MySQL 8.4 has no AUTO_INCREMENT for FLOAT and DOUBLE",
                source.Column($"SELECT {Table} {Columns} AND extra LIKE '%auto_increment%' AND data_type IN ('float', 'double')")
            );
        const string LooseKeys = """
            SELECT DISTINCT CONCAT(f.constraint_schema, '.', f.table_name) FROM information_schema.referential_constraints f
            WHERE NOT EXISTS (
                SELECT 1 FROM information_schema.statistics s WHERE s.table_schema = unique_constraint_schema
                    AND s.table_name = referenced_table_name AND index_name = unique_constraint_name AND NOT non_unique)
            """;
        if (Privileges.Is80(source) && !Privileges.Is80(target) && source.Column(LooseKeys) is [_, ..] children)
            servers.Hook.Warn(
                $"Schema changes need restrict_fk_on_non_standard_key = OFF for the foreign keys of {Names.List(children)}."
            );
        foreach (string word in target.Column(Keywords).Except(source.Column(Keywords)))
        {
            // The list's own column 'reserved' is wrong in 8.4.2.
            if (target.TryExecute(MySqlErrorCode.ParseError, $"SELECT 1 AS {word}"))
                continue;
            if (
                source.Column($"SELECT DISTINCT {Table} {Columns} AND (UPPER(table_name) = ? OR column_name = ?)", word, word)
                is [_, ..] tables
            )
                servers.Hook.Warn($"{word} becomes a reserved word, which queries must quote: {Names.List(tables)}.");
        }
    }

    private void CheckRole()
    {
        var channel = Channel.ToPrimary(servers.Source);
        List<string> replicas = Replicas(servers.Source);
        if (!channel.Exists)
        {
            if (replicas.Count != servers.Cutover.Members.Length - 1)
                Refuse(
                    "The replicas must be exactly the other members of a clustered release, but these read the binary log",
                    replicas
                );
            return;
        }
        Refuse("Replicas of a replica are not supported", replicas);
        string host = servers.Source.Value("SELECT host FROM mysql.slave_master_info WHERE channel_name = ''");
        if (channel.Problem is string problem)
            _problems.Add($"The server does not replicate from {host}: {problem} If it is the primary, run RESET REPLICA ALL.");
        else if (!IsMember(host))
            _problems.Add($"The server replicates from {host}, which is not among the nodes. Use -Clustered, and name them all.");
        const string Insecure = """
            SELECT user_name FROM mysql.slave_master_info JOIN mysql.user ON user = user_name AND plugin = 'caching_sha2_password'
            WHERE channel_name = '' AND NOT enabled_ssl AND NOT get_public_key AND public_key_path = ''
            """;
        Refuse(
            "To log in to a new primary, the channel needs SOURCE_SSL or GET_SOURCE_PUBLIC_KEY for",
            servers.Source.Column(Insecure)
        );
        if (servers.Source.Value("SELECT user_name FROM mysql.slave_master_info WHERE channel_name = ''") == "")
            _problems.Add("The channel's login must be stored, with SOURCE_USER and SOURCE_PASSWORD.");
    }

    private bool IsMember(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host).Any(address => servers.Cutover.Members.Contains(address.ToString()));
        }
        catch (SocketException error)
        {
            throw new HookException($"Cannot resolve the primary's name {host}: {error.Message}.");
        }
    }
}
