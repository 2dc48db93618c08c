namespace VersionManager.Contracts.Control;

/// <summary>A node, as its daemon describes it: <c>GET /v1/node</c>.</summary>
/// <param name="Id">The node's id, made when the daemon first starts.</param>
/// <param name="HostName">The host's name.</param>
/// <param name="Address">The address by which peers know the node: its advertised address, or else its interface's.</param>
/// <param name="Uplink">The interface that carries the host's own address.</param>
/// <param name="DaemonVersion">The version of the daemon's file.</param>
/// <param name="Started">When the daemon started.</param>
/// <param name="ResidentBytes">The daemon's resident memory.</param>
/// <param name="Isolations">The isolations that work on this node.</param>
/// <param name="Warnings">What an operator should fix, a sentence each: state that cannot be saved, or was damaged; a firewall
/// that drops guests' packets. Null for nothing.</param>
/// <param name="RequiresSignature">Whether the node runs only releases signed by a trusted publisher; otherwise it runs any
/// release.</param>
/// <param name="FleetKeys">The fingerprints of the fleet keys whose nodes it accepts (<see cref="FleetFingerprint"/>), its own
/// fleet's first; null without a key, when it has no peers.</param>
/// <param name="KeylessNodes">The addresses of earlier peers that have not joined the fleet yet, and exchange no releases or
/// tombstones with it; null for none.</param>
/// <param name="Ip6Address">The host's IPv6 address, which its guests have too; null where guests have no IPv6.</param>
public sealed record NodeInfo(
    string Id,
    string HostName,
    string Address,
    string Uplink,
    string DaemonVersion,
    DateTimeOffset Started,
    long ResidentBytes,
    IReadOnlyList<Isolation> Isolations,
    IReadOnlyList<string>? Warnings = null,
    bool RequiresSignature = false,
    IReadOnlyList<string>? FleetKeys = null,
    IReadOnlyList<string>? KeylessNodes = null,
    string? Ip6Address = null
)
{
    /// <summary>The version and the commit that the daemon was built from, such as <c>0.2.0+1a2b3c4</c>; only the version for a
    /// build outside a Git checkout.</summary>
    public string? DaemonBuild { get; init; }

    /// <summary>Behind 1:1 NAT, the address of <see cref="Uplink"/>, which guests see as their own. Null if that is
    /// <see cref="Address"/>.</summary>
    public string? InterfaceAddress { get; init; }

    /// <summary>The node's architecture: <c>amd64</c> or <c>arm64</c>.</summary>
    public string? Architecture { get; init; }

    /// <summary>The configured address of the metrics listener; null for none.</summary>
    public string? MetricsListen { get; init; }

    /// <summary>Whether tombstones, cutovers and rollout records need an operator's signature.</summary>
    public bool RequiresSignedRecords { get; init; }

    /// <summary>The etcd coordinator; null for none.</summary>
    public CoordinatorInfo? Coordinator { get; init; }

    /// <summary>The daemon's features up to 0.7.0. Later ones are not listed.</summary>
    public IReadOnlyList<string>? Capabilities { get; init; }
}
