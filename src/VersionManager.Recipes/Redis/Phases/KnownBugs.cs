using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>A bug of the source that changes data in a copy, and that the verifier does not find.</summary>
/// <param name="First">The first version of Redis with it.</param>
/// <param name="Fixed">The first version without it.</param>
/// <param name="IsLogical">The copy method that it affects, or null for both.</param>
/// <param name="Command">It matters only if clients have used a command that starts like this.</param>
/// <param name="Effect">What the operator should know or do.</param>
/// <param name="Source">The pull request of redis/redis that fixed it.</param>
internal sealed record KnownBug(Version First, Version Fixed, bool? IsLogical, string Command, string Effect, int Source);

/// <summary>docs/recipes/redis-verification.md also lists the bugs that the verifier does find.</summary>
internal static class KnownBugs
{
    private static readonly KnownBug[] All =
    [
        new(new(6, 0, 0), new(7, 0, 0), false, "", "Keys that get a TTL during the copy expire later, by the copy's lag.", 8474),
        new(
            new(7, 0, 0),
            new(7, 4, 0),
            null,
            "xreadgroup",
            "XINFO GROUPS may show a wrong lag after the copy. Correct it with XGROUP SETID and ENTRIESREAD.",
            12898
        ),
        new(
            new(8, 6, 0),
            new(8, 6, 2),
            true,
            "xadd",
            "The copy forgets the ids of XADD IDMP, so a retried XADD adds a duplicate. Upgrade to 8.6.2 first.",
            14794
        ),
    ];

    public static IEnumerable<KnownBug> Find(Info source, bool isLogical, string commandStatistics) =>
        All.Where(bug =>
            !source.IsValkey
            && Version.TryParse(source.Release, out Version? version)
            && version >= bug.First
            && version < bug.Fixed
            && (bug.IsLogical ?? isLogical) == isLogical
            && commandStatistics.Contains($"cmdstat_{bug.Command}", StringComparison.Ordinal)
        );

    public static void Warn(ServerPair servers, bool isLogical)
    {
        foreach (KnownBug bug in Find(servers.Source.Info, isLogical, servers.Source.Call("INFO", "commandstats")[0]))
            servers.Hook.Warn(
                $"A known bug affects {servers.Source.Label}. {bug.Effect} See https://github.com/redis/redis/pull/{bug.Source}"
            );
    }
}
