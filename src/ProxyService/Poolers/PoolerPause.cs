using VersionManager.Contracts;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Poolers;

/// <summary>Runs the pause and resume hooks around a restart. Only releases that can run a pooler expect that.</summary>
internal sealed class PoolerPause(VersionTable versions, ReleaseStore store, IGuestHost guests, HookRunner runner)
{
    // New clients wait while the pooler's open transactions finish.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs the hook "pause" or "resume" in the active version, and returns why it failed; null if it did not.</summary>
    public async Task<string?> TryRunAsync(ReleaseKey key, string name, CancellationToken cancellation)
    {
        if (
            versions.View.TrafficOf(key.Application).Active != key.Version
            || store.Find(key) is not { } release
            || !PoolerPlan.IsOfferedBy(release.Manifest)
            || !guests.HasLiveGuest(key)
        )
            return null;
        try
        {
            await runner.RunAsync(
                new Hook(key, name, Timeout)
                {
                    Variables = new Dictionary<string, string> { ["VM_PHASE"] = name },
                    Identity = new CommandIdentity("pooler", Guid.NewGuid().ToString("N")),
                },
                cancellation
            );
            return null;
        }
        catch (RefusalException error)
        {
            return error.Message;
        }
    }
}
