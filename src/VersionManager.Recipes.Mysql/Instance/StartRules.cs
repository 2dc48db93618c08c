using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>What keeps a server from starting, apart from its <see cref="Configuration"/>.</summary>
internal static class StartRules
{
    public static readonly Rule MariaDb = Rule.Refusal(
        "Only one of the versions is MariaDB.",
        "Move between MySQL and MariaDB with a dump."
    );
    public static readonly Rule UnsupportedVersion = Rule.Refusal(
        "The recipe needs MySQL 8.0.30 or a later 8.0, MySQL 8.4, or MariaDB 10.11 or 11.8: {version}"
    );
    public static readonly Rule UnmanagedPort = Rule.Refusal(
        "The server's port is {port}, so the release needs -Port tcp/{port}."
    );
    public static readonly Rule ForeignData = Rule.Refusal(
        "{folder} is neither empty nor a data directory of this kind of server: it has {file}."
    );
    public static readonly Rule NoData = Rule.Refusal(
        "{folder} has no data, and clients would get an empty database.",
        "Stop the server, empty that folder, and restore a backup. "
            + "For a new database, remove the binary logs and the setting MYSQL_INITIALIZE."
    );
    public static readonly Rule NoRootPassword = Rule.Refusal(
        "A new server needs the secret MYSQL_ROOT_PASSWORD.",
        $"Set it with {FrontEnd.Current.SetOption}."
    );

    /// <summary>Reads the output of mysqld --version.</summary>
    public static Version? ParseVersion(string text) =>
        Version.TryParse(text.Split(" Ver ")[^1].Split(' ', '-')[0], out Version? number) ? number : null;

    public static Finding[] CheckVersion(string text) =>
        ParseVersion(text) switch
        {
            { Major: 8, Minor: 4 } or { Major: 8, Minor: 0, Build: >= 30 } => [],
            { Major: 10, Minor: 11 } or { Major: 11, Minor: 8 } when text.Contains("MariaDB", StringComparison.Ordinal) => [],
            _ => [UnsupportedVersion.Of(text)],
        };

    public static Finding[] CheckKinds(Dialect source, Dialect target) => source == target ? [] : [MariaDb.Of()];

    public static Finding[] CheckPort(string port, string managed) =>
        managed.Split(' ').Contains($"tcp/{port}") ? [] : [UnmanagedPort.Of(port)];

    /// <summary>For a folder without MySQL's data. A later version gets its accounts with the copy.</summary>
    public static Finding[] CheckNew(string folder, IReadOnlyList<string> entries, bool isFirst, bool hasPassword) =>
        entries is [string file, ..] ? [ForeignData.Of(folder, file)]
        : isFirst && !hasPassword ? [NoRootPassword.Of()]
        : [];
}
