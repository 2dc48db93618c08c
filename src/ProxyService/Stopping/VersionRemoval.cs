using VersionManager.Contracts;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Shadows;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Stopping;

/// <summary>The last step of a stop: stops the guest, and removes what the version must no longer have on the node.</summary>
internal sealed class VersionRemoval(
    VersionTable versions,
    ShadowRunner shadows,
    IGuestHost guests,
    OneOffGuests oneOffs,
    FileRescue rescue,
    PortRegistry ports,
    ReleaseStore store,
    MigrationTable migrations,
    RequestCollector requests,
    IGateways gateways,
    TrafficReconciler reconciler,
    UpgradeOptions options,
    TimeProvider clock,
    ILogger<StopRunner> log
)
{
    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(5);

    public async Task RunAsync(ReleaseKey key, CancellationToken cancellation)
    {
        await shadows.RemoveAsync(key, cancellation);
        using IDisposable reservation = await oneOffs.ReserveAsync(key, cancellation);
        Task StopGuestAsync() => guests.StopAsync(key, options.StopTimeout(store.Find(key)), cancellation);
        await (versions.View.StateOf(key).LosesState ? StopGuestAsync() : rescue.StopAsync(key, StopGuestAsync));
        VersionState state = versions.View.StateOf(key);
        if (state.LosesState)
        {
            await guests.RemoveStateAsync(key, cancellation);
            // What was migrated is gone too.
            migrations.Remove([key]);
        }
        ports.ReleaseAll(key);
        // The release goes also where the version was published again elsewhere meanwhile: it is fetched from there.
        if (state is { IsMarked: true } or VersionState.Stopping { Then: StopOutcome.Replaced })
            await RemoveReleaseAsync(key, cancellation);
        // Last, so that after a crash every step before is run again.
        versions.SetStopped(key);
        await reconciler.WaitForRoutesAsync(cancellation);
    }

    /// <summary>Deletes the release of a version without a guest, and has the gateway forget the version.</summary>
    public async Task RemoveReleaseAsync(ReleaseKey key, CancellationToken cancellation)
    {
        store.Remove(key);
        await requests.CollectAsync(key.Application, cancellation);
        if (!await Deadline.TryWaitAsync(token => gateways.ForgetAsync(key, token), GatewayTimeout, clock, cancellation))
            StopLog.GatewayNotTold(log, key.ToString());
    }
}
