using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Copying;

/// <summary>One version's global variables: at present, from SET PERSIST, at its start, and in its option file.</summary>
internal sealed record Variables(
    string Version,
    Dictionary<string, string> Now,
    Dictionary<string, string> Saved,
    Dictionary<string, string> Started,
    Dictionary<string, string> Stated
)
{
    /// <summary>A server's identity, state and installation.</summary>
    public static readonly string[] Own =
    [
        .. Role.Switches,
        "gtid_executed",
        "gtid_purged",
        "gtid_owned",
        "server_uuid",
        "hostname",
        "build_id",
        "version",
        "version_comment",
        "version_compile_zlib",
        "innodb_version",
        "basedir",
        "plugin_dir",
        "character_sets_dir",
        "lc_messages_dir",
        "skip_replica_start",
        "skip_slave_start",
        "pid_file",
        "init_file",
        "datadir",
        "tmpdir",
        "replica_load_tmpdir",
        "slave_load_tmpdir",
        "log_bin_basename",
        "log_bin_index",
        "relay_log",
        "relay_log_basename",
        "relay_log_index",
    ];

    public static Variables Observe(string version, Session server, StateFolder state) =>
        new(
            version,
            server.Pairs(server.Dialect.GlobalVariables),
            server.Persisted,
            StateFolder.Load(state.Started),
            StateFolder.Load(state.Stated)
        );

    /// <summary>The folder of the binary log, unless that is the data directory. MariaDB names that by a link inside
    /// it.</summary>
    public string? LogFolder =>
        Path.GetDirectoryName(Now.GetValueOrDefault("log_bin_basename")) is ['/', ..] folder
        && !$"{Now["datadir"]}/".StartsWith($"{folder}/", StringComparison.Ordinal)
            ? folder
            : null;

    /// <summary>Whether the option file sets a variable.</summary>
    public bool States(string name) => Stated.ContainsKey(name) || Stated.ContainsKey(OptionKinds.OptionOf(name));

    /// <summary>The names that SET PERSIST or SET GLOBAL has set.</summary>
    public IEnumerable<string> Changed() => Saved.Keys.Union(Now.Except(Started).Select(pair => pair.Key).Except(Own));
}
