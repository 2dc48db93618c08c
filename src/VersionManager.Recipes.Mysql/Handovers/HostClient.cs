using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>Runs statements with MySQL's own client. Unlike MySqlConnector, it has every way to log in on a socket.</summary>
/// <param name="mysql">The client with its login.</param>
/// <param name="password">That login's password.</param>
/// <param name="rootSocket">The server's socket, if the system's root is to connect to it, as auth_socket needs.</param>
internal sealed partial class HostClient(Tool mysql, string password, string? rootSocket = null)
{
    public static HostClient Administrator(Hook hook, string program, string socket) =>
        new(
            Host.Command(program, "--no-defaults", $"--user={Options.RootUser.Text(hook)}"),
            Options.RootPassword.Text(hook) ?? "",
            socket
        );

    public static HostClient OfRecipe(HostServer server, bool usesSocket = false)
    {
        string[] address = usesSocket
            ? ["--host=localhost", "--protocol=socket", $"--socket={server.Socket}"]
            : [$"--host={Server.Loopback}", $"--port={server.Port}"];
        Tool mysql = Host.Command(server.Client, "--no-defaults", $"--user={Server.Account}");
        return new(mysql.With(address).With(server.Dialect.LoginOption), GuestFiles.ReadPassword(new(server.Data)));
    }

    /// <summary>Reads the output of --batch.</summary>
    public static List<string[]> Parse(string output) =>
        [.. output.Split('\n')[..^1].Select(line => line.Split('\t').Select(Unescape).ToArray())];

    public List<string[]> Rows(string sql, bool hasHeading = false)
    {
        Tool client = mysql
            .With("--binary-mode", "--batch", $"--column-names={(hasHeading ? 1 : 0)}", "--default-character-set=utf8mb4")
            .WithVariable("MYSQL_PWD", password)
            .WithVariable("MYSQL_TEST_LOGIN_FILE", "/nonexistent");
        return rootSocket is null ? Run(client) : RootSocket.Lend(rootSocket, socket => Run(client.With($"--socket={socket}")));

        List<string[]> Run(Tool tool) => Parse(RawText.Decode(tool.Run(RawText.From(sql + "\n"), TimeSpan.FromSeconds(60))));
    }

    /// <summary>Each row by the names of its columns.</summary>
    public List<Dictionary<string, string>> Records(string sql) =>
        Rows(sql, hasHeading: true) is [var names, .. var rows] ? [.. rows.Select(row => names.Zip(row).ToDictionary())] : [];

    /// <summary>The connected readers of the binary log, other than the recipe's.</summary>
    public int CountReplicas() =>
        Rows(
            $"SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%' AND user <> '{Server.Account}'"
        ).Count;

    public void Execute(string sql) => Rows(sql);

    public List<string> Column(string sql) => [.. Rows(sql).Select(row => row[0])];

    /// <summary>A switch is 0 or 1, and a variable without a value is NULL.</summary>
    public Dictionary<string, string> Globals(params string[] names) =>
        names.Zip(Rows($"SELECT {string.Join(", ", names.Select(name => $"@@GLOBAL.{name}"))}")[0]).ToDictionary();

    private static string Unescape(string field) => Escape().Replace(field, match => Regex.Unescape(match.Value));

    [GeneratedRegex(@"\\[0nt\\]")]
    private static partial Regex Escape();
}
