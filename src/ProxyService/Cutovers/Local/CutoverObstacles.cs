using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Finds what keeps a cutover from copying the data, or from starting without an operator.</summary>
internal sealed class CutoverObstacles(ReleaseStore store)
{
    /// <summary>Why only an operator can switch to a version that awaits its cutover; null if the nodes do.</summary>
    public string? FindObstacle(ReleaseKey target, TrafficRecord record) =>
        store.Find(target)?.Manifest switch
        {
            _ when record.Rollout is { IsOpen: true } or { IsRejected: true } && record.Rollout.Version == target.Version =>
                "A rollout controls it.",
            { Strategy: null } => "Its release has no strategy, but another version uses cutovers.",
            { Strategy: ReleaseStrategy.Single } => "Its strategy is single, but another version uses cutovers.",
            { Migration.Start: MigrationStart.Manual } => "Its migration.start is manual.",
            _ when record.AttemptsLeft.GetValueOrDefault(target.Version, CutoverRules.AutomaticAttempts) <= 0 =>
                "Its cutover was cancelled or aborted.",
            _ => FindMissingHook(target with { Version = record.Active! }, target),
        };

    /// <summary>Why no hook can copy between two versions; null if one can, or there is no state to copy.</summary>
    public string? FindMissingHook(ReleaseKey source, ReleaseKey target)
    {
        ReleaseManifest? from = store.Find(source)?.Manifest;
        if (source.Version > target.Version)
            return from?.Hooks.Reverse is null ? $"{source} has no reverse hook to copy its writes back." : null;
        return store.Find(target)?.Manifest.Hooks.Migrate is null && from is not { State.Count: 0 }
            ? $"{target} has no migrate hook to copy the state of {source.Version}."
            : null;
    }
}
