using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Phases;

/// <summary>A bug that affects a copy, and that the verifier does not find.</summary>
/// <param name="First">The first version of Redis with it.</param>
/// <param name="Fixed">The first version without it.</param>
/// <param name="IsLogical">The copy method that it affects, or null for both.</param>
/// <param name="Command">It matters only if clients have used a command that starts like this.</param>
/// <param name="Effect">What the operator should know or do.</param>
/// <param name="Source">The pull request that fixed it.</param>
internal sealed record KnownBug(Version First, Version Fixed, bool? IsLogical, string Command, string Effect, int Source)
{
    public string Repository { get; init; } = "redis/redis";

    /// <summary>Whether the versions are the target's, and not the source's.</summary>
    public bool IsOfTarget { get; init; }

    /// <summary>Otherwise it causes a crash, or changes only a statistic or the moment at which a key expires.</summary>
    public bool ChangesData { get; init; }
}

/// <summary>docs/recipes/redis-verification.md also lists the bugs that the verifier does find.</summary>
internal static class KnownBugs
{
    public static readonly Rule ServerBug = Rule.Warning(
        Harm.None,
        "A known bug affects {server}.",
        "{effect} See https://github.com/{repository}/pull/{number}"
    );
    public static readonly Rule ServerBugChangesData = Rule.Warning(
        Harm.WrongResult,
        "A known bug of {server} can change data.",
        ServerBug.Remedy
    );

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
        )
        {
            ChangesData = true,
        },
        new(
            new(6, 0, 0),
            new(8, 10, 0),
            false,
            "ts.incrby",
            "During the copy, give TS.INCRBY explicit timestamps, or they may change.",
            2109
        )
        {
            Repository = "RedisTimeSeries/RedisTimeSeries",
            ChangesData = true,
        },
        new(
            new(6, 0, 0),
            new(8, 10, 0),
            false,
            "cf.loadchunk",
            "Do not run CF.LOADCHUNK during the copy, which may miss its data.",
            1014
        )
        {
            Repository = "RedisBloom/RedisBloom",
            ChangesData = true,
        },
        new(new(8, 2, 0), new(8, 2, 1), null, "xadd", "XADD and XTRIM can crash it after it loads a snapshot. Use 8.2.1.", 14276)
        {
            IsOfTarget = true,
        },
    ];

    public static IEnumerable<KnownBug> Find(Info server, bool isLogical, string commandStatistics, bool isTarget = false) =>
        All.Where(bug =>
            // Valkey 7.2 is Redis 7.2 under another name.
            (!server.IsValkey || server.Series < 800)
            && bug.IsOfTarget == isTarget
            && Version.TryParse(server.Release, out Version? version)
            && version >= bug.First
            && version < bug.Fixed
            && (bug.IsLogical ?? isLogical) == isLogical
            && commandStatistics.Contains($"cmdstat_{bug.Command}", StringComparison.OrdinalIgnoreCase)
        );

    public static IEnumerable<Finding> Check(CheckedServer server, bool isLogical, string statistics, bool isTarget) =>
        Find(server.Info, isLogical, statistics, isTarget)
            .Select(bug =>
                (bug.ChangesData ? ServerBugChangesData : ServerBug).Of(server.Label, bug.Effect, bug.Repository, bug.Source)
            );
}
