using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Hosting;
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
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
        _sample = await watch.BeginAsync(record, cancellation);
        await guest.ReplaceAsync(record, cancellation);
    }

    /// <inheritdoc/>
    public Task ReleaseAsync(HandoverRecord record, CancellationToken cancellation) =>
        guest.EnterAsync(record, HandoverStage.Open, cancellation);

    /// <summary>Watches the new guest's health.</summary>
    public async Task FinishAsync(HandoverRecord record, CancellationToken cancellation)
    {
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
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
        await guest.RestoreAsync(record, cancellation);
        await ReleaseAsync(record, cancellation);
    }
}
