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
    UpgradeOptions options,
    TimeProvider clock,
    ILogger<VersionDrain> log
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan LongestInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SuccessorTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Returns when nothing uses the version any more, or at <see cref="VersionState.Stopping.DrainUntil"/>. Before, a
    /// version that another node's mark has ended goes on serving until clients have another one.</summary>
    /// <returns>How many flows and requests are cut off.</returns>
    public async Task<long> RunAsync(ReleaseKey key, CancellationToken cancellation)
    {
        // A migration into the version that is being stopped is of no use any more.
        await migrationRunner.TryCancelAsync(key, UpgradeRunner.Stopped);
        TimeSpan least = await WaitForSuccessorAsync(key, cancellation) ? options.MarkedDrain : TimeSpan.Zero;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var end = new DrainEnd(clock);
        long began = clock.GetTimestamp();
        Task<long> requests = DrainGatewayAsync(key, Left(), ended.Token);
        try
        {
            bool isInUse;
            // Counting flows is expensive, so a long drain does it less often.
            for (int round = 1; (isInUse = IsInUse(key, requests)) && Left() is var left && left > TimeSpan.Zero; round++)
                await Task.Delay(new[] { Interval * round, LongestInterval, left + Interval }.Min(), clock, cancellation);
            return (isInUse ? openFlows.Of(key) : 0) + (requests.IsCompletedSuccessfully ? requests.Result : 0);
        }
        finally
        {
            await ended.CancelAsync();
            await ((Task)requests).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        TimeSpan Left()
        {
            TimeSpan asked = end.Left(versions.View.StateOf(key)),
                kept = least - clock.GetElapsedTime(began);
            return asked > kept ? asked : kept;
        }
    }

    /// <summary>Takes the version's share of requests away, and returns how many are in flight at the timeout.</summary>
    public Task<long> DrainGatewayAsync(ReleaseKey key, TimeSpan timeout, CancellationToken cancellation)
    {
        versions.Apply(key.Application, new TrafficEvent.DrainRequested(key.Version));
        return gateways.WaitUntilIdleAsync(key, timeout, cancellation);
    }

    /// <summary>Waits until clients have closed their connections, or <paramref name="keepWaiting"/> returns false.</summary>
    public async Task WaitForClientsAsync(ReleaseKey key, Func<bool> keepWaiting, CancellationToken cancellation)
    {
        await reconciler.WaitForRoutesAsync(cancellation);
        while (keepWaiting() && router.Clients().Any(IsConnected))
            await Task.Delay(Interval, clock, cancellation);

        bool IsConnected(ClientFlows client) => new ReleaseKey(client.Application, client.Version) == key && client.OpenFlows > 0;
    }

    /// <summary>Disconnects the clients of a version. Peers, the gateway and migration hooks still reach it.</summary>
    /// <returns>False if the version is the default, so that clients still reach it.</returns>
    public async Task<bool> TryFenceAsync(ReleaseKey key, CancellationToken cancellation)
    {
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

    private bool IsInUse(ReleaseKey key, Task requests) =>
        !requests.IsCompleted || openFlows.Of(key) > 0 || migrations.Running(key.Application)?.From == key.Version;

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
