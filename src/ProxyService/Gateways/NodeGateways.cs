using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Sockets;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Gateways;

/// <summary>The node's gateways, for the parts of the daemon that must go step by step with them.</summary>
internal sealed class NodeGateways(
    PublishedRoutes table,
    ReleaseStore store,
    GatewayProcesses fleet,
    GatewayStore records,
    IGuestHost guests,
    TimeProvider clock
) : IGateways, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ApplyTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, GatewayClient> _clients = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task WaitUntilUsedAsync(ReleaseKey key, CancellationToken cancellation)
    {
        if (store.Find(key)?.Manifest.Gateway is null)
            return;
        while (true)
        {
            GatewayRoutes routes = table.Of(key.Application);
            if (routes.Versions.Any(route => route.Version == key.Version))
            {
                await WaitForAsync(key.Application, routes.Sequence, Timeout.InfiniteTimeSpan, cancellation);
                return;
            }
            await table.WatchAsync(key.Application, routes.Sequence, TimeSpan.FromSeconds(30), cancellation);
        }
    }

    /// <inheritdoc/>
    public Task WaitUntilCurrentAsync(string application, CancellationToken cancellation) =>
        WaitForAsync(application, table.Of(application).Sequence, ApplyTimeout, cancellation);

    /// <inheritdoc/>
    public async Task<GatewayLoad?> LoadAsync(ReleaseKey key, CancellationToken cancellation)
    {
        long sequence = table.Of(key.Application).Sequence;
        if (store.Find(key)?.Manifest.Gateway is null)
            return new(Requests: 0);
        if (!fleet.IsUp(key.Application))
            return new(CountInReplaced(key));
        // A program reports only which routes it uses.
        if (fleet.IsProgram(key.Application))
            return new(CountInReplaced(key), HasOldRoutes: (fleet.UsedBy(key.Application) ?? -1) < sequence);
        if (await UsageAsync(key.Application, cancellation) is not { } usage)
            return null;
        GatewayVersionUsage? version = usage.Versions.FirstOrDefault(known => known.Version == key.Version);
        int streams = version?.Streams ?? 0;
        return new(Math.Max(0, (version?.InFlight ?? 0) - streams) + CountInReplaced(key), streams, usage.Sequence < sequence);
    }

    /// <inheritdoc/>
    public Task CaughtUpAsync(ReleaseKey key, CancellationToken cancellation) =>
        TellAsync(key, client => client.CaughtUpAsync(key.Version, cancellation), cancellation);

    /// <inheritdoc/>
    public async Task ForgetAsync(ReleaseKey key, CancellationToken cancellation)
    {
        if (!fleet.IsUp(key.Application))
            return;
        // The gateway refuses while its routes have the version.
        await WaitForAsync(key.Application, table.Of(key.Application).Sequence, ApplyTimeout, cancellation);
        await TellAsync(key, client => client.ForgetAsync(key.Version, cancellation), cancellation);
    }

    /// <inheritdoc/>
    public async Task<GatewayUsage?> UsageAsync(string application, CancellationToken cancellation) =>
        ClientOf(application) is { } client ? await client.UsageAsync(cancellation) : null;

    /// <inheritdoc/>
    public async Task<DivergenceList?> DivergencesAsync(string application, CancellationToken cancellation) =>
        ClientOf(application) is { } client ? await client.DivergencesAsync(cancellation) : null;

    /// <summary>The result of mirroring; null if no HTTP gateway with a shadow responds.</summary>
    public async Task<ComparisonInfo?> ComparisonAsync(string application, CancellationToken cancellation) =>
        ClientOf(application) is { } client ? await client.ComparisonAsync(cancellation) : null;

    /// <summary>Starts a new comparison; false if no HTTP gateway with a shadow responds.</summary>
    public async Task<bool> RestartComparisonAsync(string application, ComparisonRules rules, CancellationToken cancellation) =>
        ClientOf(application) is { } client && await client.RestartComparisonAsync(rules, cancellation);

    /// <inheritdoc/>
    public async Task<ImmutableHashSet<Version>> BehindAsync(string application, CancellationToken cancellation) =>
        await UsageAsync(application, cancellation) is { } usage
            ? [.. usage.Versions.Where(version => version.BehindSince is not null).Select(version => version.Version)]
            : [];

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (GatewayClient client in _clients.Values)
            client.Dispose();
    }

    /// <summary>Waits until the gateway has put the routes to use. One that starts later begins with them, or with later
    /// ones.</summary>
    private async Task WaitForAsync(string application, long sequence, TimeSpan limit, CancellationToken cancellation)
    {
        long started = clock.GetTimestamp();
        while (fleet.IsUp(application) && (limit < TimeSpan.Zero || clock.GetElapsedTime(started) < limit))
        {
            long? used = fleet.IsProgram(application)
                ? fleet.UsedBy(application)
                : (await UsageAsync(application, cancellation))?.Sequence;
            if (used >= sequence)
                return;
            await Task.Delay(Interval, clock, cancellation);
        }
    }

    // A replaced process finishes its requests but has no control socket, so its connections to the guest stand in for them.
    private int CountInReplaced(ReleaseKey key)
    {
        if (guests.All.Of(key) is not { } guest)
            return 0;
        var connections = new ProcessConnections(new HashSet<IPAddress> { IPAddress.Parse(guest.PrivateAddress) });
        try
        {
            return records
                .All.Where(old => old is { Retiring: not null, Spec.Release: null } && old.Spec.Application == key.Application)
                .Sum(old => connections.Count(old.Process.Id));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The process is exiting, or cannot be inspected. Neither may block a stop.
            return 0;
        }
    }

    private async Task TellAsync(ReleaseKey key, Func<GatewayClient, Task<bool>> tell, CancellationToken cancellation)
    {
        const int attempts = 40;
        for (int i = 0; i < attempts && ClientOf(key.Application) is { } client; i++)
        {
            if (await tell(client))
                return;
            await Task.Delay(Interval, clock, cancellation);
        }
    }

    private GatewayClient? ClientOf(string application) =>
        fleet.IsUp(application) && !fleet.IsProgram(application)
            ? _clients.GetOrAdd(application, name => new GatewayClient(fleet.Socket(name)))
            : null;
}
