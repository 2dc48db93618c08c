using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Handovers;

/// <summary>A server of the host. The node stores an imported one in the variables ORIGIN_*, whose format must stay.</summary>
internal sealed record HostServer(Account Account, string Programs, string Data, string Port, string Socket)
{
    public static readonly string[] RecipeFiles =
    [
        "control",
        "copied",
        "unlogged",
        "fence",
        "options",
        "progress",
        "started",
        "tmp",
        "verified",
        "login",
    ];

    public static HostServer Origin(Hook hook) =>
        new(
            Account.Find(hook.Require("ORIGIN_ACCOUNT")),
            hook.Require("ORIGIN_PROGRAMS"),
            hook.Require("ORIGIN_DATA"),
            hook.Require("ORIGIN_PORT"),
            hook.Require("ORIGIN_SOCKET")
        );

    /// <summary>Packages have the server in sbin, and the clients in bin.</summary>
    public static string ProgramsOf(string mysqld) =>
        Path.GetDirectoryName(mysqld)! is var folder && Path.GetFileName(folder) == "sbin" ? $"{folder[..^4]}bin" : folder;

    public Dictionary<string, string> AsOrigin() =>
        new()
        {
            ["ORIGIN_ACCOUNT"] = Account.Name,
            ["ORIGIN_PROGRAMS"] = Programs,
            ["ORIGIN_DATA"] = Data,
            ["ORIGIN_PORT"] = Port,
            ["ORIGIN_SOCKET"] = Socket,
        };

    public string[] Ping() => Account.Words($"{Programs}/mysqladmin", "--no-defaults", $"--socket={Socket}", "ping");

    /// <summary>Data that a rollback has replaced stays.</summary>
    public void RemoveRecipeFiles()
    {
        var state = new StateFolder(Data);
        Account.Delete([state.Lineage, .. RecipeFiles.Select(name => state[name])]);
        if (Directory.Exists(state[""]))
            Account.Command("rmdir", "--ignore-fail-on-non-empty", state[""]).Run();
    }
}
