using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Metrics;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Events;

/// <summary>Records what the node does by itself. It starts after recovery, so guests that kept running cause no
/// events.</summary>
internal sealed class NodeEvents(
    EventRecorder events,
    VersionTable versions,
    IGuestHost guests,
    HealthTable health,
    UpgradeTable upgrades,
    MigrationTable migrations,
    HandoverTable handovers,
    ShadowTable shadows,
    WorkingSettings settings
) : IHostedService
{
    private readonly Lock _lock = new();
    private VersionView? _seen;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        events.Record(new(EventKind.Daemon, null, null, $"The daemon started ({DaemonFacts.OwnBuild})."));
        _seen = versions.View;
        versions.Changed += OnVersionsChanged;
        guests.Ended += (key, reason) => Record(EventKind.Crashed, key, $"crashed: {reason}", EventSeverity.Error);
        settings.Restored += OnSettingsRestored;
        health.Changed += OnHealthChanged;
        upgrades.StateChanged += record => OnUpgradeChanged(record.Key, record.Info);
        migrations.StateChanged += record => OnMigrationChanged(record.Key, record.Info);
        handovers.Ended += OnHandoverEnded;
        shadows.Changed += (before, after) =>
        {
            if (ShadowEvents.Of(before, after) is { } entry)
                events.Record(entry);
        };
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        events.Record(new(EventKind.Daemon, null, null, "The daemon stopped."));
        return Task.CompletedTask;
    }

    private void OnVersionsChanged()
    {
        lock (_lock)
        {
            (VersionView before, _seen) = (_seen!, versions.View);
            foreach (AppEventInfo change in VersionChanges.Between(before, _seen))
                events.Record(change);
        }
    }

    private void OnSettingsRestored(string application, IReadOnlyList<string> names) =>
        events.Record(
            new(EventKind.Settings, application, null, SettingText.Restored(application, names), EventSeverity.Warning)
        );

    private void OnHealthChanged(ReleaseKey key, HealthState from, HealthState to, string? reason)
    {
        if (to == HealthState.Unhealthy)
            Record(EventKind.Unhealthy, key, $"is unhealthy: {reason}", EventSeverity.Error);
        else if (from == HealthState.Unhealthy && to == HealthState.Healthy)
            Record(EventKind.Recovered, key, "is healthy again.");
    }

    private void OnUpgradeChanged(ReleaseKey key, UpgradeInfo upgrade)
    {
        if (upgrade.State == UpgradeState.Failed)
            Record(EventKind.Failed, key, $"could not be deployed: {upgrade.Reason}", EventSeverity.Error);
        else if (upgrade is { State: UpgradeState.Waiting, NextAttempt: not null, IsRestart: false })
            Record(EventKind.Failed, key, $"will be retried: {upgrade.Reason}", EventSeverity.Warning);
    }

    private void OnHandoverEnded(HandoverInfo handover)
    {
        var key = new ReleaseKey(handover.Application, handover.Version);
        string done = $"{handover.Kind}ed".ToLowerInvariant();
        if (handover.State == HandoverStatus.Succeeded)
            Record(EventKind.Handover, key, $"was {done}.");
        else
            Record(EventKind.Handover, key, $"was not {done}: {handover.Reason}", EventSeverity.Error);
    }

    private void OnMigrationChanged(ReleaseKey key, MigrationInfo migration)
    {
        if (migration.State == MigrationState.Succeeded)
            Record(EventKind.Migration, key, $"was migrated from {migration.From}.");
        else if (migration.State == MigrationState.Failed)
            Record(
                EventKind.Migration,
                key,
                $"could not be migrated from {migration.From}: {migration.Reason}",
                EventSeverity.Error
            );
    }

    private void Record(string kind, ReleaseKey key, string predicate, EventSeverity severity = EventSeverity.Information) =>
        events.Record(new(kind, key.Application, key.Version, $"{key} {predicate}", severity));
}
