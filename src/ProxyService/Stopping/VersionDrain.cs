using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Reporting;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Stopping;

/// <summary>Asks for the drain and the fence of a version that is being stopped, and waits for the end of what uses it: clients,
/// flows between guests, requests in the gateway, a migration that reads its state.</summary>
internal sealed class VersionDrain(
    VersionTable versions,
    UpgradeTable upgrades,
    MigrationTable migrations,
    MigrationRunner migrationRunner,
    TrafficReconciler reconciler,
    IGateways gateways,
    IRouterUsage router,
    OpenFlows openFlows,
    DrainResults results,
    UpgradeOptions options,
    TimeProvider clock,
    ILogger<VersionDrain> log
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan LongestInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SuccessorTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(StopVersionRequest.RequestSeconds);

    // A stop with a final migration drains the gateway twice, within one request timeout.
    private readonly ConcurrentDictionary<ReleaseKey, long> _gatewayDrainStarts = new();
    private readonly ConcurrentDictionary<ReleaseKey, int> _fencedClients = new();

    /// <summary>Returns when nothing uses the version any more, or its time is up. Before, a
    /// version that another node's mark has ended goes on serving until clients have another one.</summary>
    /// <returns>How many flows are cut off.</returns>
    public async Task<long> RunAsync(ReleaseKey key, CancellationToken cancellation)
    {
        // A migration into the version that is being stopped is of no use any more.
        await migrationRunner.TryCancelAsync(key, UpgradeRunner.Stopped);
        TimeSpan least = await WaitForSuccessorAsync(key, cancellation) ? options.MarkedDrain : TimeSpan.Zero;
        var end = new DrainEnd(clock);
        long began = clock.GetTimestamp();
        await DrainGatewayAsync(key, () => Left() > TimeSpan.Zero, cancellation);
        bool isInUse;
        // Counting flows is expensive, so a long drain does it less often.
        for (int round = 1; (isInUse = IsInUse(key)) && Left() is var left && left > TimeSpan.Zero; round++)
            await Task.Delay(new[] { Interval * round, LongestInterval, left + Interval }.Min(), clock, cancellation);
        return isInUse ? openFlows.Of(key) : 0;

        TimeSpan Left()
        {
            TimeSpan asked = end.Left(versions.View.StateOf(key)),
                kept = least - clock.GetElapsedTime(began);
            return asked > kept ? asked : kept;
        }
    }

    /// <summary>Takes the version's share of requests away, and waits for those in flight while <paramref name="hasTime"/>
    /// returns true. With <see cref="VersionState.Stopping.FinishRequests"/>, all but streams get longer.</summary>
    public async Task DrainGatewayAsync(ReleaseKey key, Func<bool> hasTime, CancellationToken cancellation)
    {
        long start = _gatewayDrainStarts.GetOrAdd(key, clock.GetTimestamp());
        versions.Apply(key.Application, new TrafficEvent.DrainRequested(key.Version));
        var load = new GatewayLoad(Requests: 0, HasOldRoutes: true);
        while (hasTime() || RequestsHaveTime())
        {
            load = await gateways.LoadAsync(key, cancellation) ?? load;
            if (load.Requests == 0 && (load is { Streams: 0, HasOldRoutes: false } || !hasTime()))
                return;
            await Task.Delay(UpgradeOptions.PollAfter(clock.GetElapsedTime(start), Interval), clock, cancellation);
        }

        bool RequestsHaveTime() =>
            versions.View.StateOf(key) is VersionState.Stopping { FinishRequests: true }
            && clock.GetElapsedTime(start) < RequestTimeout;
    }

    /// <summary>Records what stopping the guest now cuts off. Returns the gateway's part of it.</summary>
    public async Task<int> FinishAsync(ReleaseKey key, bool hasFlows, CancellationToken cancellation)
    {
        GatewayLoad load = await gateways.LoadAsync(key, cancellation) ?? default;
        _gatewayDrainStarts.TryRemove(key, out _);
        _fencedClients.TryRemove(key, out int fenced);
        results.Record(key, load.Requests, load.Streams + fenced + (hasFlows ? CountClients(key) : 0));
        return load.Requests + load.Streams;
    }

    /// <summary>Waits until clients have closed their connections, or <paramref name="keepWaiting"/> returns false.</summary>
    public async Task WaitForClientsAsync(ReleaseKey key, Func<bool> keepWaiting, CancellationToken cancellation)
    {
        await reconciler.WaitForRoutesAsync(cancellation);
        while (keepWaiting() && CountClients(key) > 0)
            await Task.Delay(Interval, clock, cancellation);
    }

    /// <summary>Disconnects the clients of a version. Peers, the gateway and migration hooks still reach it.</summary>
    /// <returns>False if the version is the default, so that clients still reach it.</returns>
    public async Task<bool> TryFenceAsync(ReleaseKey key, CancellationToken cancellation)
    {
        if (versions.View.HoldOf(key) is null && !versions.View.IsDefault(key) && CountClients(key) is > 0 and var clients)
            _fencedClients[key] = clients;
        versions.Apply(key.Application, new TrafficEvent.FenceRequested(key.Version));
        try
        {
            return await reconciler.WaitForAdmissionAsync(key, cancellation) == Admission.Fenced && !versions.View.IsDefault(key);
        }
        finally
        {
            // Only its rollout may take new clients from a canary.
            if (versions.View.HoldOf(key) is not null)
                versions.Apply(key.Application, new TrafficEvent.FenceLifted(key.Version));
        }
    }

    private int CountClients(ReleaseKey key) =>
        router
            .Clients()
            .Where(client => new ReleaseKey(client.Application, client.Version) == key)
            .Sum(client => client.OpenFlows);

    private bool IsInUse(ReleaseKey key) => openFlows.Of(key) > 0 || migrations.Running(key.Application)?.From == key.Version;

    /// <summary>
    /// Waits until clients have another version. One that this node knows has a minute for that. Where none is known, it may be
    /// announced later than the marks; or operators have ended each other's versions, and another one must be published.
    /// </summary>
    /// <returns>Whether there was anything to wait for.</returns>
    private async Task<bool> WaitForSuccessorAsync(ReleaseKey key, CancellationToken cancellation)
    {
        long since = clock.GetTimestamp();
        bool waited = false,
            isKnown = false,
            isReported = false;
        while (versions.View is var view && view.TakesClients(key) && !view.EndsApplication(key))
        {
            if (!isKnown && KnowsSuccessor(view, key))
                (isKnown, since) = (true, clock.GetTimestamp());
            if (clock.GetElapsedTime(since) >= SuccessorTimeout)
            {
                if (isKnown)
                    break;
                if (!isReported)
                    StopLog.Kept(log, key.ToString());
                isReported = true;
            }
            waited = true;
            await Task.Delay(Interval, clock, cancellation);
        }
        return waited;
    }

    private bool KnowsSuccessor(VersionView view, ReleaseKey key) =>
        upgrades.All.Any(upgrade =>
            upgrade.Key.Application == key.Application
            && upgrade.Key != key
            // Of one that was ended too, clients get nothing.
            && !view.StateOf(upgrade.Key).IsMarked
            && (upgrade.IsOpen || upgrade.Info.State == UpgradeState.Failed)
        );
}
