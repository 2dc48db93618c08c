using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Etcd.Checks;

/// <summary>The bugs in etcd's changelogs for 3.3 to 3.5 that lose writes, or leave members with different data.</summary>
internal static class KnownBugs
{
    public static readonly Rule BugInTarget = Rule.Warning(
        Harm.Loss,
        "etcd {target} {bug} ({link}).",
        "The fix is in {versions}."
    );
    public static readonly Rule BugReturns = Rule.Fact(PlanTopic.Copy, "The earlier etcd {target} {bug} ({link}).");
    public static readonly Rule BugInSource = Rule.Fact(
        PlanTopic.Pause,
        "Server {source} {bug} ({link}). The switch stops if the members have different data."
    );

    // Where etcd names no first version, all supported ones are assumed to have the bug.
    private static readonly Bug[] All =
    [
        new("3.3.0", "3.3.19 3.4.4 3.5.0", When.Always, "can corrupt its database in a defragmentation", 11613),
        new("3.3.0", "3.3.21 3.4.8 3.5.0", When.Cluster | When.Authentication, "can skip writes after a restart", 11652, true),
        new("3.5.0", "3.5.3", When.Always, "can lose committed writes when it is killed under load", 13908, true),
        new("3.3.0", "3.4.21 3.5.5", When.SingleMember, "can lose an acknowledged write in a crash", 14424),
        new("3.3.0", "3.4.22 3.5.6", When.Cluster | When.Authentication, "can skip writes after a peer's snapshot", 14648),
        new("3.5.0", "3.5.6", When.Always, "can get a wrong revision by a crash in a defragmentation", 14733),
        new("3.3.0", "3.4.32 3.5.14", When.Always, "can return to a lower revision by a crash in a compaction", 17865),
        new("3.3.0", "3.4.38 3.5.23", When.Cluster, "can corrupt data if a defragmentation meets a peer's snapshot", 20653),
    ];

    [Flags]
    private enum When
    {
        Always = 0,
        SingleMember = 1,
        Cluster = 2,
        Authentication = 4,
    }

    /// <summary>Names the bugs that a switch introduces, and common ones that may have damaged a member of the source.</summary>
    public static IEnumerable<Finding> Warnings(string source, string target, int members, bool hasAuthentication)
    {
        When facts = (members > 1 ? When.Cluster : When.SingleMember) | (hasAuthentication ? When.Authentication : When.Always);
        foreach (Bug bug in All.Where(bug => facts.HasFlag(bug.Condition)))
        {
            string link = $"https://github.com/etcd-io/etcd/pull/{bug.PullRequest}";
            if (bug.Affects(target) && !bug.Affects(source))
            {
                // Who asks for an earlier version asks for its bugs, and going back must stay possible.
                yield return Parse(target) < Parse(source)
                    ? BugReturns.Of(target, bug.Effect, link)
                    : BugInTarget.Of(target, bug.Effect, link, bug.Fixes.Split(' '));
            }
            if (bug.IsCommon && members > 1 && bug.Affects(source))
                yield return BugInSource.Of(source, bug.Effect, link);
        }
    }

    private static Version? Parse(string text) =>
        Version.TryParse(text.Split('-', '+')[0], out Version? version) ? version : null;

    private sealed record Bug(string Since, string Fixes, When Condition, string Effect, int PullRequest, bool IsCommon = false)
    {
        public bool Affects(string text) =>
            Parse(text) is Version version
            && version >= Version.Parse(Since)
            && !Fixes.Split(' ').Select(Version.Parse).Any(fix => fix.Minor == version.Minor && fix <= version);
    }
}
