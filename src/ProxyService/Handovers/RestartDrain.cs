using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Lets the gateway's requests finish before a restart.</summary>
/// <remarks>A version has one guest, so new requests wait meanwhile. One slow request must not hold them all: the gateway pauses
/// briefly, and serves again if that was too short. Only the last attempt is long enough for overlapping long polls.</remarks>
internal sealed class RestartDrain(
    HandoverGuest guest,
    HandoverTable table,
    IGateways gateways,
    ReleaseStore store,
    TimeProvider clock
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10),
        BetweenAttempts = TimeSpan.FromSeconds(5),
        ShortAttempt = TimeSpan.FromSeconds(2),
        LastAttempt = TimeSpan.FromSeconds(35);

    public async Task RunAsync(HandoverRecord record, TimeSpan limit, CancellationToken cancellation)
    {
        if (store.Require(record.Key).Manifest.Gateway is not { Program: null })
            return;
        long start = clock.GetTimestamp();
        while (true)
        {
            TimeSpan left = limit - clock.GetElapsedTime(start);
            bool isLast = left <= LastAttempt;
            await guest.EnterAsync(record, HandoverStage.Finishing, cancellation);
            GatewayLoad load = await WaitAsync(record, isLast ? left : ShortAttempt, cancellation);
            if (isLast || load is { Requests: 0, HasOldRoutes: false })
            {
                Report(record.Key.Application, load, clock.GetElapsedTime(start));
                return;
            }
            await guest.EnterAsync(record, HandoverStage.Watched, cancellation);
            await Task.Delay(BetweenAttempts, clock, cancellation);
        }
    }

    private void Report(string application, GatewayLoad left, TimeSpan waited)
    {
        table.Show(application, info => info with { CutRequests = (info.CutRequests ?? 0) + left.Requests });
        if (waited > BetweenAttempts)
            table.Warn(
                application,
                $"Slow requests delayed the restart by {waited.TotalSeconds:0} s, and new ones waited at times."
            );
        if (left.Requests + left.Streams > 0)
            table.Warn(application, $"The restart cuts off requests: {left.Requests}; WebSockets and streams: {left.Streams}.");
    }

    private async Task<GatewayLoad> WaitAsync(HandoverRecord record, TimeSpan limit, CancellationToken cancellation)
    {
        long start = clock.GetTimestamp();
        while (true)
        {
            GatewayLoad load = await gateways.LoadAsync(record.Key, cancellation) ?? new(Requests: 0, HasOldRoutes: true);
            if (load is { Requests: 0, HasOldRoutes: false } || clock.GetElapsedTime(start) >= limit)
                return load;
            await Task.Delay(Interval, clock, cancellation);
        }
    }
}
