using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>Checks that the source's Sentinel, whose state the target gets whole, suits the target.</summary>
internal sealed class SentinelCheck(string state)
{
    public static readonly Rule SentinelLockedOut = Rule.Refusal(
        "Sentinel could not log in to {target} as '{user}'.",
        "Keep that password."
    );
    public static readonly Rule ExternalSentinel = Rule.Warning(
        Harm.Loss,
        "Sentinel runs on other hosts. If the pause exceeds its down-after time, it fails over, and writes can be lost.",
        $"Stop those Sentinels meanwhile, or keep {FrontEnd.Current.PauseOption} below their down-after-milliseconds."
    );
    public static readonly Rule SentinelLineIgnored = Rule.Warning(
        Harm.None,
        "Sentinel keeps its present '{setting}', and ignores that line of the new sentinel.conf."
    );

    // Sentinel does not save default values.
    private static readonly string[] Defaults = ["parallel-syncs 1", "down-after-milliseconds 30000", "failover-timeout 180000"];

    private readonly List<string[]> _lines = Lines(state);

    /// <param name="access">The users of both servers.</param>
    /// <param name="seed">The sentinel.conf of an upgrade's release, or empty.</param>
    /// <param name="isMonitored">Whether any Sentinel is connected to the source.</param>
    public IEnumerable<Finding> Check(AccessComparison access, string seed, bool isMonitored) =>
        state.Length > 0 ? [.. CheckLogin(access), .. CompareWith(seed)]
        : isMonitored && access.Settings.IsUpgrade ? [ExternalSentinel.Of()]
        : isMonitored ? [Finding.Fact(PlanTopic.Pause, "Sentinel on other hosts fails over after its down-after time.")]
        : [];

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
    private IEnumerable<Finding> CheckLogin(AccessComparison access) =>
        from user in access.Users
        where user.Name == (Value("auth-user") ?? "default")
        where !user.IsCarried && !DeclaredUsers.Admits(user.After, Value("auth-pass") ?? "")
        select SentinelLockedOut.Of(access.Target.Label, user.Name);

    private IEnumerable<Finding> CompareWith(string seed) =>
        from line in Lines(seed)
        where !_lines.Exists(present => present.SequenceEqual(line))
        where !(Value(line[0]) is null && Defaults.Contains($"{line[0]} {line[^1]}"))
        select SentinelLineIgnored.Of(line[0]);
}
