using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>A node's view of an application.</summary>
/// <param name="Node">The node.</param>
/// <param name="Address">The address by which other members know it.</param>
/// <param name="Info">Its daemon's description of it.</param>
/// <param name="Versions">Its versions of the application.</param>
/// <param name="Traffic">Null if the node lacks the application.</param>
internal sealed record NodeTraffic(
    NodeReference Node,
    string Address,
    NodeInfo Info,
    IReadOnlyList<AppVersionInfo> Versions,
    TrafficInfo? Traffic
)
{
    /// <summary>The node's name.</summary>
    public string Name => Node.Name;

    /// <summary>Queries a node.</summary>
    public static async Task<NodeTraffic> ReadAsync(VmNode node, string application, CancellationToken cancellation)
    {
        NodeInfo info = await node.RefreshAsync(cancellation).ConfigureAwait(false);
        IReadOnlyList<AppVersionInfo> versions = await ReadVersionsAsync(node, application, cancellation).ConfigureAwait(false);
        TrafficInfo? traffic = await node.Client.FindTrafficAsync(application, cancellation).ConfigureAwait(false);
        return new NodeTraffic(new NodeReference(node), info.Address, info, versions, traffic);
    }

    /// <summary>Queries only a node's versions, and remembers them for tab completion.</summary>
    public static async Task<IReadOnlyList<AppVersionInfo>> ReadVersionsAsync(
        VmNode node,
        string application,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<AppVersionInfo> all = await node.Client.GetVersionsAsync(cancellation).ConfigureAwait(false);
        AppVersionInfo[] versions = [.. all.Where(version => version.Application == application)];
        foreach (AppVersionInfo version in versions)
            KnownFleet.Learn(application, version.Version);
        return versions;
    }

    /// <summary>The state of a version; null if the node does not know it.</summary>
    public AppVersionState? StateOf(Version version) => Versions.FirstOrDefault(known => known.Version == version)?.State;

    /// <summary>Whether a cutover to a version is running and not yet committed.</summary>
    public bool IsSwitchingTo(Version version) =>
        Traffic?.Cutover is { State: CutoverState.Running } cutover && cutover.To == version && !HoldsData(version);

    /// <summary>Whether a version has the clients' data, and can lose its clients only by cutover.</summary>
    public bool HoldsData(Version version) => Traffic.NeedsCutover() && Traffic!.Active == version;

    /// <summary>Whether a version can have clients to drain or writes to lose.</summary>
    public bool MayServe(Version version) => !Traffic.NeedsCutover() || HoldsData(version);

    public override string ToString() => Name;
}
