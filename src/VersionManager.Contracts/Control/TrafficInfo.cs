namespace VersionManager.Contracts.Control;

/// <summary>Whether a version gets clients.</summary>
public enum TrafficRole
{
    /// <summary>New clients go to this version.</summary>
    Active,

    /// <summary>The version gets no new clients.</summary>
    Standby,

    /// <summary>A cutover left the version behind. Only an operator can give it clients again.</summary>
    Stale,

    /// <summary>The version gets the clients that a rollout selects.</summary>
    Canary,
}

/// <summary>Where a node sends an application's clients: <c>GET /v1/traffic</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Active">The version that has the clients' data; null if there is none.</param>
/// <param name="Generation">The number of committed cutovers.</param>
/// <param name="IsExclusive">Whether clients move only by cutover.</param>
/// <param name="IsClustered">Whether all members switch together.</param>
/// <param name="IsPaused">Whether no version accepts new clients here.</param>
/// <param name="Members">The addresses of the cluster's known members.</param>
/// <param name="Excluded">The addresses of the members that an operator excluded.</param>
/// <param name="Reason">Why clients or a cutover are waiting, and what to do; null if nothing waits.</param>
/// <param name="Cutover">The current or last cutover; null if there was none.</param>
public record TrafficInfo(
    string Application,
    Version? Active,
    long Generation,
    bool IsExclusive,
    bool IsClustered,
    bool IsPaused,
    IReadOnlyList<string> Members,
    IReadOnlyList<string> Excluded,
    string? Reason,
    CutoverInfo? Cutover
)
{
    /// <summary>Whether a rollback would be accepted, and would need no full copy, as the follow hook last reported it. Null if
    /// the active release has no follow hook, or no predecessor.</summary>
    public bool? RollbackReady { get; init; }

    /// <summary>When the follow hook last reported that the rollback was ready; null if it has not since the switch.</summary>
    public DateTimeOffset? RollbackReadyAt { get; init; }

    /// <summary>How far the older version is behind, as the follow hook last reported it; null if unknown.</summary>
    public long? RollbackLagBytes { get; init; }

    /// <summary>The follow hook's last message, or why a rollback is not ready.</summary>
    public string? RollbackStatus { get; init; }

    /// <summary>Says that a quick rollback is lost or at risk, and why; null otherwise.</summary>
    public string? RollbackWarning { get; init; }

    /// <summary>Whether the older version is getting a new copy. The rollback's status has the progress.</summary>
    public bool IsRebuilding { get; init; }

    /// <summary>The last comparison of the copy that follows or waits; null if there was none.</summary>
    public VerificationInfo? Verification { get; init; }

    /// <summary>The progress of the comparison that an operator has asked for, 0 to 1; null if unknown or none runs.</summary>
    public double? ComparisonProgress { get; init; }

    /// <summary>What that comparison last reported; null if none runs.</summary>
    public string? ComparisonStatus { get; init; }
}

/// <summary>The response to a long poll of traffic.</summary>
/// <param name="Sequence">The value of <c>after</c> for the next poll.</param>
/// <param name="Items">One item for each application.</param>
public sealed record TrafficList(long Sequence, IReadOnlyList<TrafficInfo> Items);

/// <summary>Tells a node about other members of a cluster: <c>POST /v1/traffic/{application}/members</c>.</summary>
/// <param name="Members">Their IPv4 addresses.</param>
public sealed record AddMembersRequest(IReadOnlyList<string> Members);
