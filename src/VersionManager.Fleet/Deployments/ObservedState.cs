using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollbacks;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>What the nodes of a deployment report.</summary>
/// <param name="Nodes">The selected nodes, in the file's order.</param>
/// <param name="Latest">The application's latest rollout; null for none.</param>
internal sealed record ObservedState(IReadOnlyList<NodeState> Nodes, RolloutRecord? Latest)
{
    /// <summary>The hosts of <see cref="HostChanges.Deleted"/>.</summary>
    public IReadOnlyList<NodeState> Deleted { get; init; } = [];

    /// <summary>Whether an operator holds the rollout lock, so that the nodes may be changing.</summary>
    public bool IsLocked => Nodes.Any(node => node.Snapshot.Status?.Lock is not null);

    /// <summary>A node with the version that a rollback from this one left active; null if it was not rolled back.</summary>
    public NodeState? RolledBackFrom(Version version)
    {
        // A host that fails to catch up does not take the version from the others.
        bool servesOutside =
            Latest is { State: RolloutState.RolledBack } last
            && last.Version == version
            && Nodes.Any(node =>
                node.Snapshot.Active == version && !last.Members.Any(member => member.Address == node.Snapshot.Address)
            );
        bool isWithdrawn =
            (Latest is { State: RolloutState.RolledBack } && Latest.Version == version)
            || Nodes.Any(node => int.IsOddInteger(node.Snapshot.Status?.Generations.GetValueOrDefault($"{version}") ?? 0));
        return isWithdrawn && !servesOutside && Latest is not { IsOpen: true }
            ? Nodes.Where(node => node.Snapshot.Active is { } active && active < version).MaxBy(node => node.Snapshot.Active)
            : null;
    }

    /// <summary>Whether another run may have written to a node since an earlier observation.</summary>
    /// <param name="earlier">That observation.</param>
    /// <param name="revision">This run's revision.</param>
    /// <param name="written">The nodes on which this run has stored a record.</param>
    public bool WasChangedSince(ObservedState earlier, string revision, IReadOnlyCollection<string> written) =>
        Nodes
            .Zip(earlier.Nodes)
            .Where(node => node is { First.Deployment.Replaced: not null, Second.Deployment: not null })
            .Any(node => node.First.Revision != (written.Contains(node.First.Name) ? revision : node.Second.Revision));

    /// <summary>The nodes as they will be once the open rollout is rolled back.</summary>
    public ObservedState AfterRollback()
    {
        RolloutRecord open = Latest!;
        return this with
        {
            Latest = open with { State = RolloutState.RolledBack },
            Nodes = [.. Nodes.Select(node => node with { Snapshot = Without(node.Snapshot) })],
        };

        NodeSnapshot Without(NodeSnapshot node) =>
            node with
            {
                Versions = [.. node.Versions.Where(known => known.Version != open.Version)],
                Active = RollbackTargets.Baseline(node.Versions, node.Active, open.Version),
            };
    }

    public FleetSnapshot FleetOf(IEnumerable<NodeSnapshot> nodes) => new([.. nodes]) { Latest = Latest };
}

/// <summary>One node's versions and configuration of the application.</summary>
internal sealed record NodeState(NodeSnapshot Snapshot)
{
    public string Name => Snapshot.Name;

    /// <summary>Whether it has never run a daemon.</summary>
    public bool IsBare { get; init; }

    /// <summary>Of a bare host, the names of the settings that Uninstall-VmNode has kept. Its daemon will report them.</summary>
    public IReadOnlyList<string> KeptSettings { get; init; } = [];

    /// <summary>Null unless its daemon has responded.</summary>
    public DeployedHost? Host { get; init; }

    /// <summary>Null if its daemon is too old to store one.</summary>
    public DeploymentInfo? Deployment { get; init; }

    public IReadOnlyList<SettingInfo> Settings { get; init; } = [];

    public SetGatewayRequest Gateway { get; init; } = GatewayChanges.Of(null);

    /// <summary>The application's state folders and grants.</summary>
    public IReadOnlyList<FolderInfo> Folders { get; init; } = [];

    /// <summary>The health of its running versions, which names their unsaved files.</summary>
    public IReadOnlyList<AppHealthInfo> Health { get; init; } = [];

    public DeploymentRecord? Record => Deployment?.Record;

    /// <summary>The revision of its record, also if another file wrote that.</summary>
    public string? Revision { get; init; }

    /// <summary>A host without a daemon, as it will be after the installation. Its position stands in for its address.</summary>
    public static NodeState Bare(NodeSnapshot snapshot, int position) =>
        new(snapshot with { Address = $"0.0.{position / 256}.{position % 256}", Error = null })
        {
            IsBare = true,
            Deployment = new(null, HasCheckpoint: false, new Dictionary<string, string>()) { Replaced = [], RunsWorker = true },
        };

    /// <summary>Without a record that another file wrote, so that nothing of that file is removed.</summary>
    public NodeState SeenBy(DesiredState file) =>
        this with
        {
            Revision = Record?.Revision,
            Deployment = Record is null || Record.File == file.File ? Deployment : Deployment! with { Record = null },
        };

    public override string ToString() => Name;
}
