using VersionManager.Contracts;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>
/// Waits until the nodes that the application talks to run the new version too. Clients that it had before would wait for those
/// nodes; the older version answers them at once.
/// </summary>
internal sealed class PeerWait(
    IPeerVersions peers,
    VersionTable versions,
    UpgradeOptions options,
    TimeProvider clock,
    ILogger<PeerWait> log
)
{
    // In bytes a second: that of a slow link between the nodes.
    private const double SlowestPace = 1 << 20;

    private static readonly Backoff Polling = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    /// <summary>Waits as long as clients have an older version here, and not for ever.</summary>
    /// <param name="key">The version.</param>
    /// <param name="release">Its release, which the other nodes fetch.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    public async Task WaitAsync(ReleaseKey key, Release release, CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();
        TimeSpan timeout = options.PeerTimeout + TimeSpan.FromSeconds(release.Bytes / SlowestPace);
        for (int attempt = 1; await BehindAsync(key).WaitAsync(cancellation) is { Count: > 0 } behind; attempt++)
        {
            if (clock.GetElapsedTime(began) >= timeout)
            {
                UpgradeLog.PeersBehind(log, key.ToString(), string.Join(", ", behind));
                return;
            }
            if (attempt == 1)
                UpgradeLog.WaitingForPeers(log, key.ToString(), behind.Count, behind[0]);
            await Task.Delay(Polling.After(attempt), clock, cancellation);
        }
    }

    private async Task<IReadOnlyList<string>> BehindAsync(ReleaseKey key)
    {
        VersionView view = versions.View;
        Version? older = view.TrafficOf(key.Application).Active;
        return older is not null && older < key.Version && view.Serves(key with { Version = older })
            ? await peers.WithoutAsync(key, older)
            : [];
    }
}
