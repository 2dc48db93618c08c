using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;

namespace VersionManager.Fleet.Rollbacks;

/// <summary>Chooses the version that a rollback gives a node's clients to.</summary>
internal static class RollbackTargets
{
    /// <summary>The target when the node leaves a version now; null if no older version can take its clients.</summary>
    public static Version? Of(IReadOnlyList<AppVersionInfo> versions, Version from) =>
        Older(versions, from)
            // A version that never had clients is no way back, however new it is.
            .Where(v => !SwitchesBack(versions, from) || v.IsRollbackTarget == true)
            .OrderByDescending(v => v.IsDefault)
            .ThenByDescending(v => v.IsCurrent)
            .ThenByDescending(v => v.Version)
            .FirstOrDefault()
            ?.Version;

    /// <summary>The version to restart if no older one can take the clients; null for none.</summary>
    public static Version? Kept(IReadOnlyList<AppVersionInfo> versions, Version from) =>
        Of(versions, from) is null && versions.Any(v => v.Version == from && v.IsDefault)
            ? versions
                // An interrupted rollback leaves it starting.
                .Where(v => v.Version < from && (IsKept(v) || v is { IsRestartable: true, State: AppVersionState.Upgrading }))
                .Max(v => v.Version)
            : null;

    /// <summary>The standby that needs a restart before it gets the clients; null for none.</summary>
    public static AppVersionInfo? StaleStandby(IReadOnlyList<AppVersionInfo> versions, Version from)
    {
        if (Of(versions, from) is not { } target || !versions.Any(v => v.Version == from && v.IsDefault))
            return null;
        // After a failed restart, a repeated rollback must not skip to an even older standby.
        AppVersionInfo? failed = versions
            .Where(v => v.Version > target && v.Version < from)
            .Where(v => v is { IsRestartable: true, State: AppVersionState.Upgrading or AppVersionState.Failed })
            .MaxBy(v => v.Version);
        return failed
            ?? versions.FirstOrDefault(v =>
                v.Version == target
                && v.State == AppVersionState.Running
                && v
                    is { PendingSettings: [_, ..] }
                        or { PendingFolders: [_, ..] }
                        or { IsRestartable: true, Health: HealthState.Unhealthy }
            );
    }

    /// <summary>Whether a version is stopped, and a rollback may start it.</summary>
    public static bool IsKept(AppVersionInfo version) =>
        version is { IsRestartable: true, State: AppVersionState.Available or AppVersionState.Failed };

    /// <summary>The target that a rollout stores before it starts, so that any shell can roll back.</summary>
    public static Version? Baseline(IReadOnlyList<AppVersionInfo> versions, Version? active, Version from) =>
        active != from ? active
        : SwitchesBack(versions, from) ? Of(versions, from)
        : versions
            .Where(v => v.State is AppVersionState.Running or AppVersionState.Upgrading && v.Version < from)
            .Max(v => v.Version);

    /// <summary>The newest older version that runs, if the node goes back by cutover.</summary>
    public static Version? Unused(IReadOnlyList<AppVersionInfo> versions, Version from) =>
        SwitchesBack(versions, from) ? Older(versions, from).Max(v => v.Version) : null;

    // A version that is stopped for good serves until its last migration is over.
    public static bool Serves(AppVersionInfo version) =>
        version.State == AppVersionState.Running || version is { State: AppVersionState.Stopping, MigratingTo: not null };

    private static IEnumerable<AppVersionInfo> Older(IReadOnlyList<AppVersionInfo> versions, Version from) =>
        versions.Where(v => Serves(v) && v.Version < from);

    private static bool SwitchesBack(IReadOnlyList<AppVersionInfo> versions, Version from) =>
        versions.Any(v => v is { IsDefault: true, IsRollbackTarget: not null } && v.Version == from);
}
