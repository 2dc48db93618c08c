using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Finds the guests that outlived the last daemon, and by them the versions that run.</summary>
internal sealed class Recovery(
    Func<CancellationToken, Task> recoverGuests,
    IGuestHost guests,
    VersionTable versions,
    HandoverRunner handovers,
    AddressFilters filters,
    LostState lost,
    StateConversion conversion
) : IHostedService
{
    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await recoverGuests(cancellationToken);
        lost.Rebuild();
        conversion.Run();
        foreach (string application in versions.View.Traffic.Keys)
            versions.Apply(application, new TrafficEvent.DaemonStarted());
        var running = guests
            .All.Where(guest => guest.State == GuestState.Running)
            .Select(guest => new ReleaseKey(guest.Application, guest.Version))
            .ToHashSet();
        foreach ((ReleaseKey key, VersionState state) in versions.View.States)
        {
            if ((state is { ShallRun: true } or VersionState.Stopping) && running.Contains(key))
                versions.Apply(key, new VersionEvent.Found());
        }
        handovers.Recover();
        // After a reboot, no port may open before its filter.
        await filters.ApplyAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
