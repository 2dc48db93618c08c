using System.Text.Json.Serialization;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Traffic;

/// <summary>What a rollout allows on this node. It outlasts the rollout until the node has carried out the outcome.</summary>
/// <param name="Id">The rollout's id.</param>
/// <param name="Version">The version that is rolled out.</param>
/// <param name="Stage">How far this node may go.</param>
/// <param name="State">The rollout's state.</param>
/// <param name="Members">The addresses of the rollout's nodes.</param>
/// <param name="Canary">The clients of the canary stage.</param>
/// <param name="Baseline">The version that was active before; null for a first deployment.</param>
/// <param name="Failure">Why the version failed here; null if it has not.</param>
/// <param name="IsCaughtUp">Whether the version runs and has been migrated.</param>
internal sealed record RolloutHold(
    string Id,
    Version Version,
    MemberStage Stage,
    RolloutState State,
    IReadOnlyList<string> Members,
    CanaryRule? Canary = null,
    Version? Baseline = null,
    string? Failure = null,
    bool IsCaughtUp = false
)
{
    /// <summary>Whether the version gets no clients for now. Unlike a rejected one, it still gets replicated writes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSuspected { get; init; }

    /// <summary>Whether the rollout has yet to end.</summary>
    [JsonIgnore]
    public bool IsOpen => State is not (RolloutState.Completed or RolloutState.RolledBack);

    /// <summary>Whether the version must lose its clients, here or everywhere.</summary>
    [JsonIgnore]
    public bool IsRejected => Failure is not null || State is RolloutState.RollingBack or RolloutState.RolledBack;

    /// <summary>Whether the version may be in a stage.</summary>
    public bool Allows(MemberStage stage) => !IsRejected && Stage >= stage && !(IsSuspected && stage == MemberStage.Promoted);

    /// <summary>Whether a version must not be deployed here.</summary>
    public bool Forbids(Version version) => IsOpen && (version == Version ? !Allows(MemberStage.Standby) : version > Baseline);
}
