using VersionManager.Contracts;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Removes what a failed or cancelled attempt has started.</summary>
internal sealed class UpgradeUndo(
    VersionTable versions,
    ReleaseStore store,
    IGuestHost guests,
    PortRegistry ports,
    UpgradeOptions options,
    TimeProvider clock
)
{
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Stops the version's guest and releases its ports. This goes on when the upgrade is cancelled.</summary>
    public async Task RunAsync(ReleaseKey key)
    {
        versions.SetNotJoining(key);
        TimeSpan grace = options.StopTimeout(store.Find(key));
        using var late = new CancellationTokenSource(grace + CleanupTimeout, clock);
        try
        {
            await guests.StopAsync(key, grace, late.Token);
        }
        finally
        {
            ports.ReleaseAll(key);
        }
    }
}
