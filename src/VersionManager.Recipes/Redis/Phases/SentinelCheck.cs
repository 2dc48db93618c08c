using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>Checks that the source's Sentinel, whose state the target gets whole, suits the target.</summary>
internal sealed class SentinelCheck(ServerPair servers, string state)
{
    // Sentinel does not save default values.
    private static readonly string[] Defaults = ["parallel-syncs 1", "down-after-milliseconds 30000", "failover-timeout 180000"];

    private readonly List<string[]> _lines = Lines(state);

    public void Run()
    {
        if (servers.IsShadow)
            return;
        if (state.Length > 0)
        {
            CheckLogin();
            CompareWithRelease();
        }
        else if (servers.Source.Try("PUBSUB", "CHANNELS", "__sentinel__:hello").Values is [_])
            servers.Hook.Warn("Sentinel runs on other hosts. Keep -MaxPause below its down-after-milliseconds.");
    }

    // Each starts with the setting's name. Sentinel rewrites its primary's address, and its users' rules.
    private static List<string[]> Lines(string text) =>
        [
            .. ConfigFile
                .Lines(text)
                .Where(line => !Launcher.IsForHosts(line.Name))
                .Select(line =>
                    (line.Name, Words.Split(line.Text)) switch
                    {
                        ("sentinel", ["monitor", string name, _, _, string quorum]) => ["quorum", name, quorum],
                        ("sentinel", [_, ..] words) => [.. words],
                        ("user", [string name, ..]) => ["user", name],
                        (string name, var words) => (string[])[name, .. words],
                    }
                ),
        ];

    private string? Value(string name) => _lines.Find(words => words[0] == name)?[^1];

    // Otherwise Sentinel would take every server for down.
    private void CheckLogin()
    {
        var users = new UserCopy(servers);
        foreach ((string name, string before, string after) in users.Differences())
        {
            if (
                name == (Value("auth-user") ?? "default")
                && !users.IsCarried(name, before, after)
                && !DeclaredUsers.Admits(after, Value("auth-pass") ?? "")
            )
                throw new HookException($"Sentinel could not log in to {servers.Target.Label} as '{name}'. Keep that password.");
        }
    }

    private void CompareWithRelease()
    {
        foreach (string[] line in Lines(servers.Target.IsOwn ? Sentinel.Seed(servers.Options) ?? "" : ""))
        {
            if (
                !_lines.Exists(present => present.SequenceEqual(line))
                && !(Value(line[0]) is null && Defaults.Contains($"{line[0]} {line[^1]}"))
            )
                servers.Hook.Warn($"Sentinel keeps its present '{line[0]}', and ignores that line of the new sentinel.conf.");
        }
    }
}
