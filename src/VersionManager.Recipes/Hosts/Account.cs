using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Hosts;

/// <summary>A server's user. A guest can plant links and pipes in its folders, so root uses them only as this user.</summary>
internal sealed record Account(string User, string Group, bool HasOwnGroup = true)
{
    /// <summary>As a release names it: USER or USER:GROUP.</summary>
    public string Name => HasOwnGroup ? User : $"{User}:{Group}";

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

    /// <summary>The words that run a command as this user, for a plan.</summary>
    public string[] Words(params IEnumerable<string> command) =>
        ["setpriv", "--reuid", User, "--regid", Group, "--init-groups", .. command];

    public Tool Command(params IEnumerable<string> command) => Host.Command("setpriv", Words(command)[1..]);

    /// <summary>Applies an operator of test(1), such as -w.</summary>
    public bool Can(string test, string path) => Command("test", test, path).TryText() is not null;

    /// <summary>Returns a file's raw text.</summary>
    public string Read(string path)
    {
        const int Limit = 16 << 20;
        string raw = Command("head", "-c", $"{Limit + 1}", "--", path).Run(timeout: TimeSpan.FromSeconds(30));
        return raw.Length <= Limit ? raw : throw new HookException($"{path} is larger than {Limit >> 20} MB.");
    }

    /// <summary>Replaces a file or a link's target durably, and keeps its mode. A new file is private.</summary>
    public void Write(string path, string raw)
    {
        string file = Command("realpath", "--", path).Text();
        string next = $"{file}.new";
        Command("rm", "-f", "--", next).Run();
        if (File.Exists(file))
            Command("cp", "--preserve", "--attributes-only", "--", file, next).Run();
        Command("dd", "status=none", "conv=fsync", $"of={next}").Run(raw);
        Command("mv", "-fT", "--", next, file).Run();
        Command("sync", "--", Path.GetDirectoryName(file)!).Run();
    }

    /// <summary>Deletes files and folders, if they exist.</summary>
    public void Delete(params IEnumerable<string> paths) => Command(["rm", "-rf", "--", .. paths]).Run();

    private static string GroupName(string group) =>
        Host.Command("getent", "group", "--", group).TryText()?.Split(':')[0] ?? group;
}
