using System.Globalization;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>Decides what a MariaDB server gets beyond its configuration, and whether it may use its data.</summary>
internal static class MariaDbStart
{
    public const string Defaults = """
        [mysqld]
        relay_log = relay-bin
        loose_slave_connections_needed_for_purge = 0
        """;

    /// <summary>For data from 10.11. Clients expect these, and 10.11 would give a replicated table other collations.</summary>
    public const string Compatible = """
        loose_character_set_collations = ""
        loose_innodb_snapshot_isolation = OFF
        """;

    public static readonly Rule Galera = Rule.Refusal("Galera is not supported: the server has wsrep_on.");
    public static readonly Rule NewerData = Rule.Refusal(
        "MariaDB {version} cannot use the data of MariaDB {data}.",
        "Install that series again, or give the release a root that has it."
    );

    // UUID_SHORT() has only the last byte of a server id.
    private const uint OtherId = 1 << 30;

    // Without the first, the log would forbid stored functions. Without the second, it would lose commits in a power failure.
    private static readonly (string Name, string Value)[] WithNewLog =
    [
        ("log_bin_trust_function_creators", "ON"),
        ("sync_binlog", "1"),
        ("binlog_expire_logs_seconds", "864000"),
    ];

    /// <summary>The options that replace the stated ones, as NAME=VALUE.</summary>
    public static IEnumerable<string> Forced(Dictionary<string, string> stated)
    {
        string[] always = ["binlog_format=ROW", "log_slave_updates=ON", "performance_schema=ON"];
        // A stated sync_binlog had no effect without the log, and would now weaken durability.
        bool IsStated(string name) =>
            (name != "sync_binlog" && stated.ContainsKey(name))
            || (name == "binlog_expire_logs_seconds" && stated.ContainsKey("expire_logs_days"));
        return stated.TryGetValue("log_bin", out string? log)
            ? [.. always, $"log_bin={(log == "" ? "binlog" : log)}"]
            : [.. always, "log_bin=binlog", .. from one in WithNewLog where !IsStated(one.Name) select $"{one.Name}={one.Value}"];
    }

    /// <summary>A GTID names its origin only by the server id, so two versions on a node need different ones.</summary>
    public static string ServerId(string stated, string? own, string? predecessors)
    {
        if (!uint.TryParse(stated, CultureInfo.InvariantCulture, out uint id))
            return stated;
        string other = $"{id ^ OtherId}";
        return own == other || (own != $"{id}" && predecessors == $"{id}") ? other : $"{id}";
    }

    /// <summary>The series that has created, backed up or last upgraded a data directory, or null if that is unknown.</summary>
    public static Version? SeriesOf(string data) =>
        ((string[])["mariadb_upgrade_info", "mysql_upgrade_info", "mariadb_backup_info", "xtrabackup_info"])
            .Select(name => StartRules.ParseVersion(Files.ReadOrEmpty(Path.Join(data, name)).Split("server_version = ")[^1]))
            .Max()
            is Version version
            ? new(version.Major, version.Minor)
            : null;

    public static Finding[] CheckData(Version series, Version? data) => data > series ? [NewerData.Of(series, data)] : [];
}
