using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>A binary or relay log, or its index.</summary>
/// <param name="Variable">The variable that names it.</param>
/// <param name="Path">That variable's value.</param>
/// <param name="IsInData">Whether it is in the data directory.</param>
/// <param name="HasOwnFolder">Whether its folder has the data directory's owner, and that path has no links.</param>
internal sealed record LogFile(string Variable, string Path, bool IsInData, bool HasOwnFolder = false)
{
    public string Folder => System.IO.Path.GetDirectoryName(Path) ?? "";

    /// <summary>The line for my.cnf. A default name depends on the host's name.</summary>
    public string Line =>
        $"{Variable.Replace("_basename", "")} = {(IsInData || !HasOwnFolder ? System.IO.Path.GetFileName(Path) : Path)}";
}

/// <summary>A running server of the host.</summary>
/// <param name="Server">Its user and paths, with links resolved.</param>
/// <param name="Unit">Its unit.</param>
/// <param name="Program">Its mysqld.</param>
/// <param name="Version">That program's version.</param>
/// <param name="Globals">The global variables that an import depends on.</param>
/// <param name="Options">From its files and its command line.</param>
/// <param name="Environment">The names of its process's variables.</param>
/// <param name="Listeners">How many TCP ports it listens on.</param>
/// <param name="OwnThreads">How many of its threads serve no client.</param>
/// <param name="PrimaryUuid">Null unless it is connected to a primary. For MariaDB, that server's id.</param>
/// <param name="Logs">Its binary and relay logs.</param>
/// <param name="Folders">The existing folders of its query logs and of secure_file_priv.</param>
/// <param name="Found">The results of <see cref="ImportRules.Probes"/>.</param>
/// <param name="SocketFolder">The folder of its socket.</param>
/// <param name="Disk">The disk of its data.</param>
/// <param name="Readers">How many connections read its binary log.</param>
internal sealed record ImportFacts(
    HostServer Server,
    string Unit,
    string Program,
    Version Version,
    Dictionary<string, string> Globals,
    string[] Options,
    string[] Environment,
    int Listeners,
    int OwnThreads,
    string? PrimaryUuid,
    LogFile[] Logs,
    string[] Folders,
    Dictionary<string, List<string>> Found,
    SocketFolder SocketFolder,
    DataDisk Disk,
    int Readers = 0
)
{
    public const string TlsVariables = "ssl_ca ssl_capath ssl_cert ssl_key ssl_crl ssl_crlpath";

    /// <summary>Its command line.</summary>
    public string[] Arguments { get; init; } = [];

    /// <summary>Whether the X Protocol has a port, as MySQL does by default, but has never had a client.</summary>
    public bool HasIdleXPort { get; init; }

    /// <summary>Whether mariadb-backup has run since the server's start.</summary>
    public bool HasBackupJob { get; init; }

    public RuntimeOptions Runtime { get; init; } = new([]);

    /// <summary>The users who log in through PAM, Kerberos or LDAP.</summary>
    public string[] ExternalLogins { get; init; } = [];

    /// <inheritdoc cref="PeerUsers.FindUnlisted"/>
    public string[] UnlistedUsers { get; init; } = [];

    public CertificateFile[] Certificates { get; init; } = [];

    /// <summary>The TLS files outside the data directory. For a folder of them, one entry stands for all.</summary>
    public static IEnumerable<string> FindTlsFiles(Dictionary<string, string> globals, string data) =>
        from name in TlsVariables.Split(' ')
        where globals.GetValueOrDefault(name) is not (null or "" or "NULL")
        let named = Path.GetFullPath(globals[name], data).TrimEnd('/')
        where !HostFiles.RealPath(named).IsBelow(HostFiles.RealPath(data))
        select name.EndsWith("path", StringComparison.Ordinal) ? $"{named}/*" : named;

    /// <summary>The files of the slow and the general log, by variable, as far as those logs are on.</summary>
    public Dictionary<string, string> QueryLogs { get; init; } = [];

    /// <summary>The Debian package whose purge deletes the server's files, if any.</summary>
    public string? Package { get; init; }

    /// <summary>The folders of logs outside the data directory. They become state folders.</summary>
    public string[] LogFolders =>
        [.. Logs.Where(log => !log.IsInData).Select(log => log.Folder).Distinct().Order(StringComparer.Ordinal)];
}
