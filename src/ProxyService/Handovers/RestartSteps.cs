using VersionManager.Contracts;
using VersionManager.Contracts.Control;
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
    TimeProvider clock
) : IHandoverSteps
{
    /// <inheritdoc/>
    public Task PrepareAsync(HandoverRecord record, CancellationToken cancellation) =>
        guest.EnterAsync(record, HandoverStage.Watched, cancellation);

    /// <inheritdoc/>
    public async Task ReplaceAsync(HandoverRecord record, CancellationToken cancellation)
    {
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
        await guest.ReplaceAsync(record, cancellation);
    }

    /// <inheritdoc/>
    public Task ReleaseAsync(HandoverRecord record, CancellationToken cancellation) =>
        guest.EnterAsync(record, HandoverStage.Open, cancellation);

    /// <summary>Watches the new guest's health.</summary>
    public async Task FinishAsync(HandoverRecord record, CancellationToken cancellation)
    {
        ReleaseKey key = record.Key;
        var observation = TimeSpan.FromSeconds(record.Request.ObserveSeconds);
        if (await Deadline.TryWaitAsync(token => versions.WaitAsync(HasFailed, token), observation, clock, cancellation))
            throw new RefusalException(
                ProblemCode.GuestFailed,
                $"{key} {(versions.View.Running.Contains(key) ? "became unhealthy" : "exited")} after its restart.",
                "See Get-AppHealth and Get-VmLog."
            );
        if (guests.All.Of(key) is { } proven)
            settings.Confirm(proven);

        bool HasFailed(VersionView view) =>
            !view.Running.Contains(key) || view.TrafficOf(key.Application).Unhealthy.Contains(key.Version);
    }

    /// <inheritdoc/>
    public async Task RevertAsync(HandoverRecord record, CancellationToken cancellation)
    {
        ReleaseKey key = record.Key;
        if (!record.HasPaused || !versions.View.StateOf(key).ShallRun)
            return;
        if (settings.Restore(key.Application) is [_, ..] names)
            table.Warn(key.Application, SettingText.Restored(key.Application, names));
        await guest.EnterAsync(record, HandoverStage.Held, cancellation);
        await guest.RestoreAsync(record, cancellation);
        await ReleaseAsync(record, cancellation);
    }
}
