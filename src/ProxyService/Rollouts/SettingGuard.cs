using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Decides when settings count as working, and restores them when a rollout fails on this node.</summary>
internal sealed class SettingGuard(
    SettingStore store,
    WorkingSettings working,
    OwnAddress self,
    RolloutTable rollouts,
    VersionTable versions,
    IGuestHost guests,
    HealthTable health,
    UpgradeTable upgrades,
    UpgradeOptions options,
    TimeProvider clock,
    ILogger<SettingGuard> log
) : SupervisedLoop(clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        store.Changing += Keep;
        rollouts.Changed += OnRolloutChanged;
        versions.Changed += RestoreAll;
        RestoreAll();
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override Task StopAsync(CancellationToken cancellationToken)
    {
        store.Changing -= Keep;
        rollouts.Changed -= OnRolloutChanged;
        versions.Changed -= RestoreAll;
        return base.StopAsync(cancellationToken);
    }

    /// <summary>The names of the settings that were restored because of a rollout; null for none.</summary>
    public IReadOnlyList<string>? RestoredBy(RolloutRecord record)
    {
        // The status that confirms a rollback may be requested before this class has been notified.
        Restore(record.Application);
        IEnumerable<UndoneChange> undone = store.HistoryOf(record.Application)?.Undone ?? [];
        string[] names = [.. undone.Where(change => change.Rollout == record.Id).Select(change => change.Name)];
        return names is [] ? null : names;
    }

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        foreach (SettingHistory history in store.Histories)
            Confirm(history.Application, mayBeRecent: false);
        await Task.Delay(Interval, Clock, stoppingToken);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow) => HealthLog.CheckFailed(log, exception);

    private void Keep(string application)
    {
        Restore(application);
        Confirm(application, mayBeRecent: true);
        working.Keep(
            application,
            [.. guests.All.Where(guest => guest.Application == application && guest.State != GuestState.Failed)],
            HasServed(application),
            FindFailed(application)?.Id
        );
    }

    // Not during a rollout: the old version may just have restarted with the value that makes the new one fail.
    private void OnRolloutChanged(RolloutRecord record)
    {
        if (record is { State: RolloutState.Completed } or { State: RolloutState.Running, Step: 0 })
            Confirm(record.Application, mayBeRecent: true);
        Restore(record.Application);
    }

    /// <summary>Confirms the settings of the active version, if it is healthy and no rollout can still reject it.</summary>
    private void Confirm(string application, bool mayBeRecent)
    {
        VersionView view = versions.View;
        if (view.TrafficOf(application).Active is not { } active)
            return;
        var key = new ReleaseKey(application, active);
        if (!view.Serves(key) || !IsAccepted(view, key) || guests.All.Of(key) is not { State: GuestState.Running } guest)
            return;
        if (health.Find(key) is not { IsRunning: true, State: not HealthState.Unhealthy, FailuresInARow: 0 } checks)
            return;
        bool keepsCrashing = upgrades.Find(key) is { Info: { IsRestart: true, Attempt: > 1 } };
        if (health.Now - checks.Started.At >= options.Proven || (mayBeRecent && !keepsCrashing))
            working.Confirm(guest);
    }

    private void RestoreAll()
    {
        foreach (SettingHistory history in store.Histories)
            Restore(history.Application);
    }

    // A cutover version keeps its settings while it has the clients, because its hooks have yet to switch back.
    private void Restore(string application)
    {
        if (FindFailed(application) is { } failed && !versions.View.TrafficOf(application).Protects(failed.Version))
            working.Restore(application, failed.Id);
    }

    private (string Id, Version Version)? FindFailed(string application)
    {
        if (versions.View.TrafficOf(application).Rollout is { } hold)
            return hold.IsRejected && hold.Members.Contains(self.Value) ? (hold.Id, hold.Version) : null;
        return rollouts.Find(application) is { IsAborted: true } record && record.Members.Any(m => m.Address == self.Value)
            ? (record.Id, record.Version)
            : null;
    }

    private bool HasServed(string application)
    {
        VersionView view = versions.View;
        return view.States.Any(state =>
            state.Key.Application == application && state.Value.ShallRun && IsAccepted(view, state.Key)
        );
    }

    private static bool IsAccepted(VersionView view, ReleaseKey key) =>
        view.HoldOf(key) is null or { IsOpen: false, IsRejected: false };
}
