using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Signing;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Which nodes may run a version, and which clients it gets. Operators write it; nodes store and obey it.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Id">16 random lowercase hexadecimal digits that identify the rollout.</param>
/// <param name="Number">One more than that of the application's previous rollout; the first has 1.</param>
/// <param name="Version">The version that is rolled out.</param>
/// <param name="Publication">The version's tombstone generation, rounded up to an even number. The record lifts earlier
/// withdrawals, and a rollback withdraws exactly this publication.</param>
/// <param name="State">Whether the rollout advances, waits or has ended.</param>
/// <param name="Members">The nodes, and how far each may go.</param>
/// <param name="Gates">The limits that each node enforces by itself.</param>
public sealed record RolloutRecord(
    string Application,
    string Id,
    long Number,
    Version Version,
    int Publication,
    RolloutState State,
    IReadOnlyList<RolloutMember> Members,
    GatePolicy Gates
)
{
    /// <summary>Increases when an operator suspends, approves, resumes or takes over. That outranks any revision which the
    /// previous lock holder writes meanwhile.</summary>
    public long Term { get; init; }

    /// <summary>Increases with every change.</summary>
    public long Revision { get; init; }

    /// <summary>The current step of the plan. Nodes start a new sample when it changes.</summary>
    public int Step { get; init; }

    /// <summary>The clients of members in the stage <see cref="MemberStage.Canary"/>; null for none.</summary>
    public CanaryRule? Canary { get; init; }

    /// <summary>Whether a gate suspects the version, so that it gets no clients in any stage.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSuspected { get; init; }

    /// <summary>Increases when a suspicion moves clients, either way. Nodes then discard the rollout's samples.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Observation { get; init; }

    /// <summary>The revision that a node's deployment record needs before the version starts there; null for any.</summary>
    public string? SettingsRevision { get; init; }

    /// <summary>Who wrote this revision, as <c>user@host</c>.</summary>
    public string? Operator { get; init; }

    /// <summary>When this revision was written. Only for display.</summary>
    public DateTimeOffset Updated { get; init; }

    /// <summary>What this revision does or waits for, in a sentence.</summary>
    public string? Message { get; init; }

    /// <summary>What another shell needs to resume the rollout. Nodes do not read it.</summary>
    public JsonElement? Plan { get; init; }

    /// <summary>The signature of the withdrawal or republication that this revision implies. Members relay it with the
    /// tombstone, so that nodes which never see the record accept that too.</summary>
    public TombstoneSignature? Tombstone { get; init; }

    /// <summary>Whether the rollout has yet to end.</summary>
    [JsonIgnore]
    public bool IsOpen => State is not (RolloutState.Completed or RolloutState.RolledBack);

    /// <summary>Whether the version must lose its clients.</summary>
    [JsonIgnore]
    public bool IsAborted => State is RolloutState.RollingBack or RolloutState.RolledBack;
}

/// <summary>The state of a rollout.</summary>
public enum RolloutState
{
    /// <summary>It advances while an operator holds the lock.</summary>
    Running,

    /// <summary>It waits for approval, as planned or because a gate was inconclusive.</summary>
    Paused,

    /// <summary>An operator suspended it.</summary>
    Suspended,

    /// <summary>The version is promoted, and spreads like any other.</summary>
    Completed,

    /// <summary>Clients return to the old version.</summary>
    RollingBack,

    /// <summary>The version is withdrawn.</summary>
    RolledBack,
}

/// <summary>A node in a rollout.</summary>
/// <param name="Name">Its name in the operator's inventory.</param>
/// <param name="Address">The IPv4 address that its daemon reports.</param>
/// <param name="Stage">How far it may go. Within a rollout, a node ignores a lower stage than it has had.</param>
public sealed record RolloutMember(string Name, string Address, MemberStage Stage);

/// <summary>What a node may do with the version of a rollout.</summary>
public enum MemberStage
{
    /// <summary>It must not run the version.</summary>
    Waiting,

    /// <summary>It runs the version without clients.</summary>
    Standby,

    /// <summary>The version gets the clients that <see cref="RolloutRecord.Canary"/> selects.</summary>
    Canary,

    /// <summary>The version gets all clients, or may be the target of a cutover.</summary>
    Promoted,
}
