namespace VersionManager.Fleet.Rollouts;

/// <summary>The parameters that apply to one command, and are not stored in the rollout's plan.</summary>
internal sealed record DriverSettings(
    bool TakesLock = false,
    int? ApprovalTimeoutSec = null,
    TimeSpan? MaxPause = null,
    bool AcceptDataLoss = false
)
{
    public IReadOnlyList<GateScript> Gates { get; init; } = [];

    /// <inheritdoc cref="RolloutFleet.DeploymentToken"/>
    public string? DeploymentToken { get; init; }
}
