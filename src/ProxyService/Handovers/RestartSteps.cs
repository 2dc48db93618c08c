using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Poolers;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Moves data and clients from a version's guest to a new one, which has the current settings and folders.</summary>
internal sealed class RestartSteps(
    HandoverTable table,
    HandoverGuest guest,
    IGuestHost guests,
    VersionTable versions,
    WorkingSettings settings,
    RestartDrain drain,
    PoolerPause pooler,
    HostListeners listeners,
    RestartWatch watch
) : IHandoverSteps
{
    private RestartSample? _sample;

    /// <inheritdoc/>
    public async Task PrepareAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await guest.EnterAsync(record, HandoverStage.Watched, cancellation);
        if (versions.View.TrafficOf(record.Key.Application).Active == record.Key.Version)
            await drain.RunAsync(
                record,
                TimeSpan.FromSeconds(record.Request.DrainSeconds ?? StopVersionRequest.RequestSeconds),
                cancellation
            );
    }

    /// <inheritdoc/>
    public async Task ReplaceAsync(HandoverRecord record, CancellationToken cancellation)
    {
        PageWatch? pages = await watch.ReadPagesAsync(record);
        await HoldAsync(record, cancellation);
        _sample = await watch.BeginAsync(record, pages, cancellation);
        await guest.ReplaceAsync(record, cancellation);
    }

    /// <inheritdoc/>
    public async Task ReleaseAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await guest.EnterAsync(record, HandoverStage.Open, cancellation);
        if (await pooler.TryRunAsync(record.Key, "resume", cancellation) is { } failure)
            table.Warn(record.Key.Application, $"The pooler may still be paused. {failure}");
    }

    /// <summary>Watches the new guest's health.</summary>
    public async Task FinishAsync(HandoverRecord record, CancellationToken cancellation)
    {
        listeners.RequireOpen(record.Key.Application);
        await watch.RunAsync(record, _sample, cancellation);
        if (guests.All.Of(record.Key) is { } proven)
            settings.Confirm(proven);
    }

    /// <inheritdoc/>
    public async Task RevertAsync(HandoverRecord record, CancellationToken cancellation)
    {
        ReleaseKey key = record.Key;
        if (!record.HasPaused || !versions.View.StateOf(key).ShallRun)
            return;
        if (settings.Restore(key.Application) is [_, ..] names)
            table.Warn(key.Application, SettingText.Restored(key.Application, names));
        // The requests of a failing process may never end, so they get less time.
        if (
            versions.View.TrafficOf(key.Application) is { Handover.Stage: HandoverStage.Open } traffic
            && traffic.Active == key.Version
        )
            await drain.RunAsync(record, HandoverGuest.RequestGrace, cancellation);
        await HoldAsync(record, cancellation);
        await guest.RestoreAsync(record, cancellation);
        await ReleaseAsync(record, cancellation);
    }

    // A restart may be the remedy for a server whose transactions do not end, so it goes on after a failure.
    private async Task HoldAsync(HandoverRecord record, CancellationToken cancellation)
    {
        if (await pooler.TryRunAsync(record.Key, "pause", cancellation) is { } failure)
            table.Warn(record.Key.Application, $"The pooler's open transactions may fail. {failure}");
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
    }
}
