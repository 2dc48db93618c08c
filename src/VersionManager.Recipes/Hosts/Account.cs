using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Hosts;

/// <summary>A server's user and group.</summary>
internal sealed record Account(string User, string Group, bool HasOwnGroup = true)
{
    /// <summary>As a release names it: USER or USER:GROUP.</summary>
    public string Name => HasOwnGroup ? User : $"{User}:{Group}";

    /// <summary>The account with whose rights a recipe's code runs.</summary>
    public static Account Current => Identity.Service ?? new("root", "root");

    /// <param name="name">USER or USER:GROUP, by name or number.</param>
    public static Account Find(string name)
    {
        string[] parts = name.Split(':', 2);
        string user =
            Host.Command("id", "-un", "--", parts[0]).TryText() ?? throw new HookException($"The host has no user '{parts[0]}'.");
        string own = GroupName(Host.Run("id", "-g", "--", user));
        string group = parts is [_, var given] ? GroupName(given) : own;
        return new(user, group, group == own);
    }

    /// <summary>The words with which root runs a command as this user, for a plan or a unit.</summary>
    public string[] Words(params IEnumerable<string> command) =>
        ["setpriv", "--reuid", User, "--regid", Group, "--init-groups", .. command];

    private static string GroupName(string group) =>
        Host.Command("getent", "group", "--", group).TryText()?.Split(':')[0] ?? group;
}
