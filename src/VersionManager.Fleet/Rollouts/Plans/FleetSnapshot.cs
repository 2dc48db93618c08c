using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>What the given nodes reported before a rollout, in the operator's order.</summary>
internal sealed record FleetSnapshot(IReadOnlyList<NodeSnapshot> Nodes)
{
    /// <summary>The application's latest trusted record; null if it has none.</summary>
    public RolloutRecord? Latest { get; init; }

    /// <summary>The nodes of a deployment that are outside its rollout. Options may still name them.</summary>
    public IReadOnlyList<NodeSnapshot> Others { get; init; } = [];

    public IEnumerable<NodeSnapshot> Reachable => Nodes.Where(node => node.Error is null);

    /// <summary>The nodes that can be members. A record identifies them by address.</summary>
    public IEnumerable<NodeSnapshot> Addressed => Nodes.Where(node => node.Address is not null);

    /// <summary>The addresses of other nodes that the application talks to.</summary>
    public IEnumerable<string> OutsidePeers =>
        Nodes.SelectMany(node => node.Peers).Except(Addressed.Select(node => node.Address!));

    /// <summary>The nodes whose clients have yet to move to a version.</summary>
    public NodeSnapshot[] Pending(Version version)
    {
        // Retrying the few nodes that a completed rollout left behind could roll back all the others.
        bool isCompleted =
            Latest is { State: RolloutState.Completed } && Latest.Version == version && Nodes.Any(node => node.Active == version);
        NodeSnapshot[] pending = [.. Addressed.Where(node => node.Active != version)];
        return isCompleted && pending.All(node => Latest!.Members.Any(member => member.Address == node.Address)) ? [] : pending;
    }
}

/// <summary>One node's view of an application.</summary>
/// <param name="Name">Its name in this session.</param>
/// <param name="Address">Null if it has never responded.</param>
internal sealed record NodeSnapshot(string Name, string? Address)
{
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>Why it could not be queried; null if it responded.</summary>
    public string? Error { get; init; }

    /// <summary>Whether that is because its daemon is not installed or does not run.</summary>
    public bool LacksDaemon { get; init; }

    public IReadOnlyList<AppVersionInfo> Versions { get; init; } = [];
    public TrafficInfo? Traffic { get; init; }
    public RolloutStatus? Status { get; init; }
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>The error for what needs <see cref="DaemonVersions.SafeDefaults"/>; null if its daemon has that.</summary>
    public string? Outdated { get; init; }

    /// <summary>The application's shadow; null if it has none. This and the next are read only if a rollout needs one.</summary>
    public ShadowInfo? Shadow { get; init; }

    /// <summary>Whether the application's clients pass the HTTP gateway.</summary>
    public bool HasGateway { get; init; }

    /// <summary>Whether it has a different release with the new version's number.</summary>
    public bool HasOtherRelease { get; init; }

    /// <summary>The version that has its clients; null for a first deployment.</summary>
    public Version? Active { get; init; }

    public IEnumerable<Version> LiveVersions =>
        Versions
            .Where(known => known.State is AppVersionState.Running or AppVersionState.Upgrading)
            .Select(known => known.Version);

    public AppVersionInfo? Find(Version version) => Versions.FirstOrDefault(known => known.Version == version);

    public bool Matches(string nameOrTag) => Tags.Append(Name).Contains(nameOrTag, StringComparer.OrdinalIgnoreCase);

    public override string ToString() => Name;
}
