using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>The release in the application's folder.</summary>
/// <param name="Version">Its version.</param>
/// <param name="IsUnfinished">Whether a deployment has made it, and has not completed.</param>
/// <param name="IsIntact">Whether the folder still has its files.</param>
internal sealed record LocalRelease(Version Version, bool IsUnfinished, bool IsIntact);

/// <summary>Chooses the release for a run that names no version. It is pure.</summary>
internal static class ReleaseChoice
{
    /// <summary>The node whose active release the run uses; null for the folder's, or if no node has one.</summary>
    /// <param name="local">Null if the folder has no release.</param>
    /// <param name="observed">The nodes, compared with that release.</param>
    /// <param name="rotatesSecret">Whether the run has -UpdateSecret.</param>
    public static NodeState? FindSource(LocalRelease? local, ObservedState observed, bool rotatesSecret)
    {
        if (observed.Latest is { IsOpen: true } open && open.Version == local?.Version)
            return null;
        // A host that was down during a rollback may still run the withdrawn version, and an open rollout may yet fail.
        NodeState? newest = observed
            .Nodes.Where(node => node.Snapshot.Active is { } active && IsSettled(active, observed))
            .MaxBy(node => node.Snapshot.Active);
        if (local is null || newest is null)
            return newest;
        if (local.Version == newest.Snapshot.Active)
            return local.IsIntact && !newest.Snapshot.HasOtherRelease ? null : newest;
        // A release that was deployed to one environment may be promoted to another.
        bool isNamed = !local.IsUnfinished && !rotatesSecret;
        return isNamed && local.Version > newest.Snapshot.Active && observed.RolledBackFrom(local.Version) is null
            ? null
            : newest;
    }

    /// <summary>Whether the folder's release may be used where no node has a source.</summary>
    public static bool IsUsable(LocalRelease? local, ObservedState observed) =>
        local is { IsUnfinished: false }
        || (local is not null && observed.Latest is { State: not RolloutState.RolledBack } last && last.Version == local.Version)
        || (local is not null && observed.Nodes.Any(node => node.Snapshot.Active == local.Version));

    private static bool IsSettled(Version version, ObservedState observed) =>
        observed.RolledBackFrom(version) is null && !(observed.Latest is { IsOpen: true } open && open.Version == version);
}
