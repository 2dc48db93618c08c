using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>How far the version of a rollout has come on this node.</summary>
internal sealed class RolloutProgress(UpgradeTable upgrades, ReleaseStore store, GatewayProcesses gateways)
{
    /// <summary>The stage that is in effect.</summary>
    public MemberStage Reached(VersionView view, ReleaseKey key) =>
        !view.Serves(key) || gateways.FaultOf(key) is not null ? MemberStage.Waiting
        : view.IsDefault(key) ? MemberStage.Promoted
        : view.CanaryOf(key.Application)?.Version == key.Version ? MemberStage.Canary
        : IsMigratingSchema(view, key) ? MemberStage.Waiting
        : MemberStage.Standby;

    /// <summary>Why the version has not reached the stage that the record allows; null if it has.</summary>
    public string? WhyWaiting(VersionView view, ReleaseKey key)
    {
        if (view.Serves(key) && gateways.FaultOf(key) is { } fault)
            return fault.Reason;
        if (view.HoldOf(key) is { IsRejected: false, IsSuspected: true, Stage: >= MemberStage.Canary })
            return !view.IsDefault(key) ? $"{key} gets no clients while a gate suspects it."
                : view.TrafficOf(key.Application).IsExclusive ? "Clients move by cutover."
                : "No older version runs that could take its clients.";
        if (view.HoldOf(key) is not { IsRejected: false } hold || Reached(view, key) >= hold.Stage)
            return null;

        return upgrades.Find(key) switch
        {
            { IsOpen: true, Info: var info } => info.Reason
                ?? $"Step {info.Steps.FirstOrDefault(step => step.State != UpgradeState.Succeeded)?.Step ?? UpgradeStep.Migrate} is running.",
            _ when view.StateOf(key) is VersionState.Stopping => $"An earlier deployment of {key} is still stopping.",
            _ when store.Find(key) is null => "No reachable member has the release.",
            _ when !view.Serves(key) => $"{key} is not running.",
            _ when view.NeedsCutover(key) => "Clients move by cutover.",
            _ => "Its migration.start is manual. Run Start-StateMigration.",
        };
    }

    private bool IsMigratingSchema(VersionView view, ReleaseKey key) =>
        !view.NeedsCutover(key)
        && view.HoldOf(key) is { IsCaughtUp: false }
        && store.Find(key)?.Manifest is { Strategy: ReleaseStrategy.Single, State.Count: 0 };
}
