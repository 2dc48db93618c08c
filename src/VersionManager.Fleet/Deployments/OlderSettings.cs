using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Deployments;

/// <summary>Decides what nodes that missed releases learn of those releases' settings. It is pure.</summary>
/// <remarks>An environment variable can run code, so one node must not be able to choose them for the others.</remarks>
internal static class OlderSettings
{
    /// <summary>The step that copies from the largest group of nodes with the same history; null if none is behind.</summary>
    public static DeploymentStep? Plan(IEnumerable<NodeChanges> nodes)
    {
        NodeChanges[] able = [.. nodes.Where(change => change.Node.Deployment?.Replaced is not null)];
        var sources = able.Where(change => change.Node.Snapshot.Active is not null)
            .GroupBy(HistoryOf)
            .MaxBy(same => (same.Count(), same.Key));
        return
            sources is not null && able.Where(change => HistoryOf(change).CompareTo(sources.Key) < 0).ToArray() is [_, ..] behind
            ? new DeploymentStep(DeploymentAction.CopyOlderSettings, behind) { Sources = [.. sources] }
            : null;
    }

    /// <summary>What all of these nodes report alike; null without a node.</summary>
    public static IReadOnlyList<ReplacedSettings>? Common(IEnumerable<DeploymentInfo> sources) =>
        sources
            .Select(source => source.Replaced ?? [])
            .DefaultIfEmpty()
            .Aggregate((first, second) => [.. first!.Zip(second!, Intersect)]);

    private static ReplacedSettings Intersect(ReplacedSettings first, ReplacedSettings second) =>
        new(first.Release, first.Values.Intersect(second.Values).ToDictionary(), [.. first.Added.Intersect(second.Added)]);

    private static (Version? Active, int Releases) HistoryOf(NodeChanges change) =>
        (change.Node.Snapshot.Active, change.Node.Deployment!.Replaced!.Count);
}
