using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>Decides whether servers can switch as one application. The properties matter only if the place is rebuilt.</summary>
/// <param name="Source">Its label.</param>
/// <param name="Target">Its label.</param>
/// <param name="Info">The source's.</param>
/// <param name="IsAttached">Whether the source replicates from the target.</param>
/// <param name="IsRebuilt">Whether the target takes the source's place among other servers.</param>
/// <param name="IsCluster">Whether the source is a Cluster node.</param>
/// <param name="IsTargetCluster">Whether the target is one, or will be.</param>
/// <param name="TargetPrimary">The host that the target follows, unless the recipe has arranged that.</param>
internal sealed record TopologyFacts(
    string Source,
    string Target,
    Info Info,
    bool IsAttached,
    bool IsRebuilt,
    bool IsCluster,
    bool IsTargetCluster,
    string? TargetPrimary
)
{
    private const string AddPort = "Add it to the release's -Port.";

    public static readonly Rule SourceFollowsTarget = Rule.Refusal(
        "Only primaries can be copied, but {source} is a replica of the other version."
    );
    public static readonly Rule ClusterModeDiffers = Rule.Refusal(
        "Cluster mode must be the same in both versions, but only {server} uses it."
    );
    public static readonly Rule TargetIsReplica = Rule.Refusal("The source is a primary, but {target} is a replica of {host}.");
    public static readonly Rule ForeignReplica = Rule.Refusal(
        "{server} is not part of the application, and cannot be switched with it.",
        "Detach it, or run the application on its node with -Clustered and its port in -Port."
    );
    public static readonly Rule CascadingReplica = Rule.Refusal(
        "Replicas of a replica are not supported.",
        "Let {replica} follow the primary."
    );
    public static readonly Rule NotReplicating = Rule.Refusal(
        "The replica of {source} is not in sync with its primary at {host}.",
        "Wait, or see its log."
    );
    public static readonly Rule WritableReplica = Rule.Refusal(
        "The keys that clients write to a replica cannot be copied.",
        "Set 'replica-read-only yes'."
    );
    public static readonly Rule FailoverInProgress = Rule.Refusal("A failover of {source} is in progress.");
    public static readonly Rule ReplicatedWithoutRecipe = Rule.Refusal(
        "Replicated servers need this recipe's start script and activate hook, and the same -User, in both releases."
    );
    public static readonly Rule NodeDown = Rule.Refusal(
        "The Cluster node {node} is {flags}.",
        "Start it. If it has no slots or replicas, you can instead run CLUSTER FORGET {id} on all other nodes within a minute."
    );
    public static readonly Rule Resharding = Rule.Refusal(
        "The Cluster node {node} is being resharded.",
        "Wait for that, or run redis-cli --cluster fix {node}."
    );
    public static readonly Rule UnmanagedBusPort = Rule.Refusal("The Cluster node {node} has the bus port {port}.", AddPort);
    public static readonly Rule ClusterDown = Rule.Refusal("The cluster of {source} is down.");
    public static readonly Rule UnmanagedSentinelPort = Rule.Refusal("Sentinel listens on port {port}.", AddPort);
    public static readonly Rule SentinelDisagrees = Rule.Refusal(
        "Sentinel and {source} disagree about the primary.",
        "Wait for the failover to end."
    );

    public List<Info> Replicas { get; init; } = [];

    /// <summary>Without excluded ones that have no slots.</summary>
    public List<ClusterNode> Nodes { get; init; } = [];

    /// <summary>HOST:PORT of the related servers that are not part of the application.</summary>
    public string[] Outsiders { get; init; } = [];

    public string[] ManagedPorts { get; init; } = [];

    /// <summary>Whether the recipe supervises and locks both servers.</summary>
    public bool HasRecipe { get; init; }

    public bool IsClusterDown { get; init; }

    /// <summary>Null without Sentinel.</summary>
    public string[]? SentinelPorts { get; init; }

    /// <summary>For each primary that Sentinel monitors, whether it is on this node.</summary>
    public bool[] MonitorsSelf { get; init; } = [];

    /// <summary>Names only the first obstacle, because later ones often follow from it.</summary>
    public IEnumerable<Finding> Check() =>
        (CheckPair() ?? (IsRebuilt ? CheckReplication() ?? CheckCluster() ?? CheckSentinel() : null)) is { } found ? [found] : [];

    private Finding? CheckPair() =>
        IsAttached ? SourceFollowsTarget.Of(Source)
        : IsCluster != IsTargetCluster ? ClusterModeDiffers.Of(IsCluster ? Source : Target)
        : !IsRebuilt && TargetPrimary is not null ? TargetIsReplica.Of(Target, TargetPrimary)
        : null;

    private Finding? CheckReplication()
    {
        (bool isReplica, string primary) = (!Info.IsPrimary, $"{Info["master_host"]}:{Info["master_port"]}");
        string? foreign = Replicas.Select(replica => $"{replica["ip"]}:{replica["port"]}").Intersect(Outsiders).FirstOrDefault();
        return isReplica && Outsiders.Contains(primary)
                ? ForeignReplica.Of($"The server is a replica, and its primary at {primary}")
            : foreign is not null ? ForeignReplica.Of($"The replica at {foreign} of {Source}")
            : isReplica && Replicas.Count > 0 ? CascadingReplica.Of(Replicas[0]["ip"])
            : isReplica && !Info.IsLinked ? NotReplicating.Of(Source, Info["master_host"])
            : isReplica && !Info.Has("slave_read_only") && !IsCluster ? WritableReplica.Of()
            : Info["master_failover_state"] is not ("" or "no-failover") ? FailoverInProgress.Of(Source)
            : !HasRecipe ? ReplicatedWithoutRecipe.Of()
            : null;
    }

    private Finding? CheckCluster() =>
        Nodes.Select(node => CheckNode(node, $"{node.Host}:{node.Port}")).OfType<Finding>().FirstOrDefault()
        ?? (IsClusterDown ? ClusterDown.Of(Source) : null);

    private Finding? CheckNode(ClusterNode node, string address) =>
        !node.IsHealthy ? NodeDown.Of(address, string.Join(',', node.Flags), node.Id)
        : node.Slots.Contains('[', StringComparison.Ordinal) ? Resharding.Of(address)
        : Outsiders.Contains(address) ? ForeignReplica.Of($"The Cluster node {address}")
        : IsUnmanaged(node.Bus) ? UnmanagedBusPort.Of(address, node.Bus)
        : null;

    private Finding? CheckSentinel() =>
        SentinelPorts is null ? null
        : SentinelPorts.FirstOrDefault(IsUnmanaged) is string port ? UnmanagedSentinelPort.Of(port)
        : !MonitorsSelf.Contains(Info.IsPrimary) ? SentinelDisagrees.Of(Source)
        : null;

    private bool IsUnmanaged(string port) => !ManagedPorts.Contains($"tcp/{port}");
}
