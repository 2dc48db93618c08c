using VersionManager.Contracts;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Stopping;

/// <summary>
/// Separates a version from the clients that connected while it was the default. The fence holds until the version becomes the
/// default again. Peers, the gateway and migration hooks still reach the version.
/// </summary>
internal sealed class ClientFence(
    VersionTable versions,
    IRoutePublisher routes,
    IDataPath path,
    TimeProvider clock,
    ILogger<ClientFence> log
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Waits until clients have closed their connections, or <paramref name="keepWaiting"/> returns false.</summary>
    public async Task DrainAsync(ReleaseKey key, Func<bool> keepWaiting, CancellationToken cancellation)
    {
        await routes.FlushAsync(cancellation);
        while (keepWaiting() && HasConnections(key))
            await Task.Delay(Interval, clock, cancellation);
    }

    /// <summary>Resets the remaining TCP connections at both ends, and moves UDP clients to the default version.</summary>
    /// <returns>False if the version is the default, so that clients still reach it.</returns>
    public async Task<bool> TryCloseAsync(ReleaseKey key, CancellationToken cancellation)
    {
        if (versions.View.IsDefault(key))
            return false;
        // Clients reconnect at once, so the kernel must know the new default first.
        await routes.FlushAsync(cancellation);
        if (await path.DisconnectClientsAsync(key, cancellation) is > 0 and var connections)
            StopLog.ClientsDisconnected(log, key.ToString(), connections);
        return !versions.View.IsDefault(key);
    }

    private bool HasConnections(ReleaseKey key) =>
        path.Clients()
            .Any(client => client.Application == key.Application && client.Version == key.Version && client.OpenFlows > 0);
}
