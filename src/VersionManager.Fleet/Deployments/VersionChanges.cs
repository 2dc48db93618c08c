using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>Decides which nodes get the file's version by a rollout, and which only start it. It is pure.</summary>
internal sealed class VersionChanges(DesiredState file, ObservedState observed)
{
    private readonly Version _version = file.Release.Version;
    private readonly NodeSnapshot[] _reachable =
    [
        .. observed.Nodes.Select(node => node.Snapshot).Where(node => node.Error is null),
    ];

    /// <summary>The version's unfinished rollout, which keeps its nodes and settings; null for none.</summary>
    public RolloutRecord? Open => observed.Latest is { IsOpen: true } open && open.Version == _version ? open : null;

    public HashSet<string> Starting => field ??= [.. _reachable.Where(Starts).Select(node => node.Name)];

    public bool RollsOut => Open is not null || Members.Pending(_version).Length > 0;

    /// <summary>Whether older versions are left that the rollout, if there is one, does not stop.</summary>
    public bool CleansUp =>
        new RolloutPlanner(
            file.Release,
            observed.FleetOf(_reachable.Where(node => !RollsOut || !TakesPart(node))),
            file.Options
        ).Old
            is { Retired.Length: > 0 }
                or { Pruning: not null }
        || (
            !RollsOut
            && (file.Options.Retire || file.Options.Keep is not null)
            && observed.Latest?.Version == _version
            && !observed.Latest.IsFinished()
        );

    // The members of a rollout fetch only from each other. A version that most nodes serve has passed its gates there.
    private bool CatchesUpWithoutGates =>
        file.IsFromNodes
        && 2 * _reachable.Count(node => node.Active == _version) > _reachable.Count(node => node.Active is not null);

    private FleetSnapshot Members => observed.FleetOf(observed.Nodes.Select(node => node.Snapshot).Where(TakesPart));

    // Nodes that lag behind get a rollout of their own, unless its rollback would spread to the others.
    private bool SparesNodesAhead { get; } =
        !file.Release.Clustered
        && observed.Nodes.Any(node => node.Snapshot.Active is { } active && active < file.Release.Version)
        && observed.Nodes.All(node => node.Snapshot is { Peers: [], Status: not { HasCoordinator: true } });

    /// <summary>Whether a node is a member of the rollout, if there is one.</summary>
    public bool TakesPart(NodeSnapshot node) =>
        !Starting.Contains(node.Name)
        && (Open is { } open ? IsMember(open, node) : !SparesNodesAhead || node.Active != _version || node.HasOtherRelease);

    /// <summary>Whether a node's process of the version is older than the changes to its settings.</summary>
    public bool Runs(NodeSnapshot node) =>
        !Starting.Contains(node.Name)
        && (
            (Open is not null && TakesPart(node))
            || (node.Find(_version)?.State == AppVersionState.Running && (RollsOut || node.Active == _version))
        );

    private bool Starts(NodeSnapshot node)
    {
        // The preflight checks refuse these, or the cluster's rollout includes them.
        if (
            file.Release.Clustered
            || node.LiveVersions.Any(other => other > _version)
            || (node.HasOtherRelease && node.Find(_version) is { HasServed: true, State: not AppVersionState.Withdrawn })
        )
            return false;
        bool needsRollout = node.Active is not null && node.Active != _version && !CatchesUpWithoutGates;
        if ((Open is { } open && IsMember(open, node)) || needsRollout || Serves(node))
            return false;
        // A new host has no clients yet, so the gates would pause a rollout there.
        return Open is not null
            || _reachable.Any(other => other.Active == _version)
            || (
                _reachable.Any(other => other.Active is not null)
                && !file.Options.Canary.Concat(file.Options.Waves).Any(node.Matches)
            );
    }

    private static bool IsMember(RolloutRecord record, NodeSnapshot node) =>
        record.Members.Any(member => member.Address == node.Address);

    private bool Serves(NodeSnapshot node) =>
        node.Active == _version && node.Find(_version) is null or { State: AppVersionState.Running };
}
