using System.Collections.Immutable;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>The recipe's options, paths and programs in this guest. See docs/recipes/mysql.md.</summary>
internal sealed class Options(Hook hook)
{
    public static readonly Option Bin = new(
        "MYSQL_BIN",
        null,
        "the folder with the programs, instead of `PATH`; the server may be in `../sbin` or `../libexec`"
    );
    public static readonly Option RootPassword = new(
        "MYSQL_ROOT_PASSWORD",
        null,
        "secret; sets a new server's `root` password, or logs in for an import"
    );
    public static readonly Option RootHost = new(
        "MYSQL_ROOT_HOST",
        null,
        "a host pattern, such as `%`, from which a new server's `root` may log in besides the node"
    );
    public static readonly Option RootUser = new("MYSQL_ROOT_USER", "root", "the account that an import uses");
    public static readonly Option Initialize = new(
        "MYSQL_INITIALIZE",
        "yes",
        "`no`, as after an import, refuses to create a new database",
        "yes",
        "no"
    );
    public static readonly Option NodeConfig = new(
        "MYSQL_NODE_CONFIG",
        null,
        "further lines of `my.cnf` for one node, such as `server_id`"
    );
    public static readonly Option SocketPath = new("MYSQL_SOCKET", null, "the socket in the guest, instead of `/tmp/mysql.sock`");
    public static readonly Option CopyMethod = new(
        "MYSQL_COPY_METHOD",
        "auto",
        "`physical` or `logical` forces a [method](#the-copy) for upgrades",
        "auto",
        "physical",
        "logical"
    );
    public static readonly Option CopyRate = new(
        "MYSQL_COPY_RATE_MB",
        null,
        "megabytes per second of a full copy and its comparison; `0` for no limit; if unset, only a rebuild has one, of 32"
    );
    public static readonly Option VerifyRate = new(
        "MYSQL_VERIFY_RATE_MB",
        "16",
        "megabytes per second of [comparisons](#verification) in the background; `0` for no limit"
    );
    public static readonly Option LockSeconds = new(
        "MYSQL_LOCK_SECONDS",
        "10",
        "how long a copy may block writes for [tables outside InnoDB](#tables-outside-innodb)"
    );
    public static readonly Option ConvertEngines = Switch(
        "MYSQL_CONVERT_ENGINES",
        "converts MySQL's MyISAM and MEMORY tables to InnoDB"
    );
    public static readonly Option FullCopy = Switch("MYSQL_FULL_COPY", "copies everything, even if replication could catch up");
    public static readonly Option ConvertJson = Switch("MYSQL_CONVERT_JSON", "accepts what a logical copy changes in JSON");
    public static readonly Option IgnoreUnlogged = Switch(
        "MYSQL_IGNORE_UNLOGGED",
        "leaves [unlogged writes](#unlogged-writes) to the comparison"
    );

    public Hook Hook => hook;

    public StateFolder State => new(hook.Require("VM_STATE").Split(':')[0]);

    public string Socket => SocketPath.Text(hook) ?? Temporary("mysql.sock");

    public Server Server => State.ServerAt($"Version {hook["VM_VERSION"]}", Server.Loopback);

    /// <summary>That of the first folder with a server.</summary>
    public Dialect Dialect =>
        Folders
            .SelectMany(folder => Dialect.All.Where(kind => File.Exists($"{folder}/{kind.ServerProgram}")))
            .FirstOrDefault(Dialect.Mysql);

    // Packages have the server in sbin or libexec, and the clients in bin.
    private string[] Folders =>
        Bin.Text(hook) is string folder ? [folder, $"{folder}/../sbin", $"{folder}/../libexec"] : (hook["PATH"] ?? "").Split(':');

    public static string Temporary(string name) => Path.Join(Path.GetTempPath(), name);

    public Tool Program(string name, params string[] arguments) =>
        new(
            Locate(name),
            [.. arguments],
            // Clients read ~/.mylogin.cnf even with --no-defaults.
            hook.Variables.Where(pair => pair.Key != "HOME" && !pair.Key.StartsWith("MYSQL_", StringComparison.Ordinal))
                .ToImmutableDictionary()
                .SetItem("MYSQL_TEST_LOGIN_FILE", Temporary("no-login-file")),
            lines =>
                // A server can log harmless errors before the one that stops it.
                lines.Where(IsError).TakeLast(4).ToList()
                    is [_, ..] errors
                    ? string.Join(' ', errors)
                : lines is [.., var last] ? last
                : null
        );

    public Tool Client(string name, Server server) =>
        Program(name, "--no-defaults", $"--user={Server.Account}", "--default-character-set=utf8mb4")
            .With(Dialect.LoginOption)
            // With a port, MariaDB's clients would ignore the socket.
            .With(
                server.Address.StartsWith('/')
                    ? ["--protocol=socket", $"--socket={server.Address}"]
                    : [$"--host={server.Address}", $"--port={server.Port}"]
            )
            .WithVariable("MYSQL_PWD", server.Password);

    private static Option Switch(string name, string effect) => new(name, "no", $"`yes` {effect}", "yes", "no");

    private static bool IsError(string line) =>
        line.StartsWith("ERROR", StringComparison.Ordinal)
        || line.Contains("[ERROR]", StringComparison.Ordinal)
        || line.Contains(" Error: ", StringComparison.Ordinal);

    private string Locate(string name) =>
        Bin.Text(hook) is not null && Folders.Select(folder => $"{folder}/{name}").FirstOrDefault(File.Exists) is string path
            ? Path.GetFullPath(path)
            : Path.Join(Bin.Text(hook), name);
}
