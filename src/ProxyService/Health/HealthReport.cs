using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Health;

/// <summary>Describes the health of versions for the control API and the metrics.</summary>
internal sealed class HealthReport(
    HealthTable table,
    CrashCounts crashes,
    RequestCollector requests,
    HealthProber prober,
    StorageCheck storage,
    IGuestHost guests,
    TimeProvider clock
)
{
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    /// <summary>The versions of one application or of all. Stopped ones appear only with their history.</summary>
    public async Task<IReadOnlyList<AppHealthInfo>> ReadAsync(string? application, bool history, CancellationToken cancellation)
    {
        await requests.CollectAllAsync(cancellation);
        storage.Run();
        return
        [
            .. table
                .All.Where(health => application is null || health.Key.Application == application)
                .Where(health => history || health.State != HealthState.Stopped)
                .Select(health => Describe(health, history)),
        ];
    }

    private AppHealthInfo Describe(VersionHealth health, bool history)
    {
        (Reading from, Reading to) = (health.History.Before(table.Now - Window), health.History.Latest);
        GuestInfo? guest = guests.All.Of(health.Key);
        return new(
            health.Key.Application,
            health.Key.Version,
            health.State,
            health.Reason ?? (health.State == HealthState.Unknown ? WhyUnknown(health) : null),
            health.Since,
            health.State == HealthState.Stopped ? to.Restarts : crashes.Total(health.Key),
            guest is { State: GuestState.Running } ? MemoryUsage.Of(guest) : null,
            health.HasGateway ? to.AllRequests.Since(from.AllRequests) : null,
            health.Hook is null ? null : to.Probes.Since(from.Probes),
            history ? [.. health.History.Intervals(clock.GetUtcNow() - table.Now)] : null
        )
        {
            UnsavedFolders = health.IsRunning ? health.UnsavedFolders : null,
            Warning =
                health.IsRunning && (health.HookWarning ?? health.Warning) is not null
                    ? $"{health.HookWarning} {health.Warning}".Trim()
                    : null,
        };
    }

    private string WhyUnknown(VersionHealth health) =>
        health.Hook is null ? "It has no health hook."
        : prober.MayProbe(health.Key) ? "The health hook has not run yet."
        : "The health hook does not run while the version is stale, paused or receiving data.";
}
