using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Poolers;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Reporting;

/// <summary>Composes the control API's answers about versions.</summary>
internal sealed class VersionReport(
    VersionTable versions,
    ReleaseStore store,
    UpgradeTable upgrades,
    HealthTable health,
    IGuestHost guests,
    WorkingSettings settings,
    DrainResults drains,
    DataFolder data
)
{
    /// <summary>Every version that the node knows: by a release, a saved state, or an upgrade.</summary>
    public IReadOnlyList<AppVersionInfo> All()
    {
        VersionView view = versions.View;
        IEnumerable<ReleaseKey> keys = store
            .All.Keys.Concat(view.States.Where(version => version.Value is not VersionState.Idle).Select(version => version.Key))
            .Concat(upgrades.All.Where(u => u.IsOpen || u.Info.State == UpgradeState.Failed).Select(u => u.Key));
        return
        [
            .. keys.Distinct()
                .OrderBy(key => key.Application, StringComparer.Ordinal)
                .ThenBy(key => key.Version)
                .Select(key => Describe(key, view)),
        ];
    }

    private AppVersionInfo Describe(ReleaseKey key, VersionView view)
    {
        Release? release = store.Find(key);
        VersionState life = view.StateOf(key);
        UpgradeInfo? upgrade = upgrades.Find(key)?.Info;
        (AppVersionState state, string? reason, DateTimeOffset since) = State(key, view, life, upgrade, release);
        VersionHealth? checks = state == AppVersionState.Running ? health.Find(key) : null;
        bool isRestartable = release is not null && !life.IsMarked && IsRestartable(release, view);
        bool isReplaced = key.Version < view.TrafficOf(key.Application).Active;
        if (state == AppVersionState.Available && isRestartable && isReplaced)
            reason = "kept for a rollback.";
        (int Requests, int Connections)? cut = life.ShallRun || life.IsBeingStopped ? null : drains.Of(key);
        return new AppVersionInfo(
            key.Application,
            key.Version,
            state,
            view.TrafficOf(key.Application).Active == key.Version,
            view.Maximal(key.Application) == key.Version,
            release?.Manifest.Predecessor,
            release?.Manifest.Isolation,
            release?.Bytes ?? 0,
            since,
            checks is { State: HealthState.Unhealthy } ? $"Unhealthy. {checks.Reason}" : reason,
            MigratingTo: life.PendingMigration?.Version,
            IsCurrent: view.IsInSync(key),
            Role: life.ShallRun || view.IsDefault(key) ? view.TrafficOf(key.Application).RoleOf(key.Version) : null
        )
        {
            Label = release?.Manifest.Label,
            Image = release?.Manifest.Image,
            Health = checks?.State,
            PendingSettings =
                guests.All.Of(key) is { } guest
                && PoolerPlan.OfServer(release?.Manifest, settings.PendingIn(guest)) is [_, ..] names
                    ? names
                    : null,
            HasServed = release?.HasServed == true,
            PendingFolders = guests.PendingFoldersOf(key) is [_, ..] paths ? paths : null,
            StatePath = data.StorageOf(key).Folders is [_, ..] folders ? [.. folders.Select(folder => folder.Path)] : null,
            IsRollbackTarget = IsRollbackTarget(key, view),
            IsRestartable = isRestartable,
            StopsJobs = release?.Manifest.StopsJobs() == true,
            CutRequests = cut?.Requests,
            CutConnections = cut?.Connections,
            HasLog = File.Exists(guests.LogPath(key)),
            Warning = checks?.Warning ?? (state == AppVersionState.Running && isReplaced ? JobWarning(release?.Manifest) : null),
        };
    }

    // Only a cutover copies back the writes that a version missed while it was stopped.
    private static bool IsRestartable(Release release, VersionView view) =>
        view.TrafficOf(release.Key.Application) is { IsExclusive: true } traffic
            ? view.IsDefault(release.Key) || traffic.Previous.Contains(release.Key.Version)
            : (view.IsDefault(release.Key) || view.IsInSync(release.Key)) && !release.Manifest.OwnsData();

    private static string? JobWarning(ReleaseManifest? release) =>
        release is not null && release.HasNoClients() && !release.StopsJobs()
            ? "It was replaced, but still runs and may take jobs. Stop it, and use New-AppRelease -Worker."
            : null;

    private static bool? IsRollbackTarget(ReleaseKey key, VersionView view) =>
        view.TrafficOf(key.Application) is { IsExclusive: true } traffic
            ? key.Version
                == traffic.Previous.FindLast(other => other < traffic.Active && view.Serves(key with { Version = other }))
            : null;

    private static (AppVersionState State, string? Reason, DateTimeOffset Since) State(
        ReleaseKey key,
        VersionView view,
        VersionState life,
        UpgradeInfo? upgrade,
        Release? release
    )
    {
        switch (life)
        {
            case VersionState.Obsolete:
                return (AppVersionState.Obsolete, life.Reason, life.Since);
            case VersionState.Withdrawn:
                return (AppVersionState.Withdrawn, life.Reason, life.Since);
            case VersionState.Stopping when view.TakesClients(key) && !view.EndsApplication(key):
                return (
                    AppVersionState.Stopping,
                    "it keeps serving until another version runs here. If none comes, publish one.",
                    life.Since
                );
            case VersionState.Stopping or VersionState.Ending:
                return (AppVersionState.Stopping, (life as VersionState.Stopping)?.Failure, life.Since);
        }
        // The last step, the migration, goes on while the version runs already.
        if (view.Running.Contains(key))
            return (AppVersionState.Running, life.Reason, life.Since);
        if (upgrade is { State: UpgradeState.Pending or UpgradeState.Running or UpgradeState.Waiting })
            return (AppVersionState.Upgrading, upgrade.Reason, upgrade.Started);
        if (upgrade is { State: UpgradeState.Failed })
            return (AppVersionState.Failed, upgrade.Reason, upgrade.Finished ?? upgrade.Started);
        return (
            AppVersionState.Available,
            null,
            release is null ? default : new DateTimeOffset(Directory.GetLastWriteTimeUtc(release.Folder), TimeSpan.Zero)
        );
    }
}
