using VersionManager.Contracts;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Health;

/// <summary>Decides when a version's health hook runs.</summary>
internal sealed class ProbeSchedule(
    HealthProber prober,
    HealthTable table,
    VersionTable versions,
    HealthOptions options,
    TimeProvider clock
)
{
    private const int QuickProbes = 5;

    private static readonly TimeSpan QuickInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Probes a version until the guest of that run exits.</summary>
    public async Task RunAsync(ReleaseKey key, int run, CancellationToken cancellation)
    {
        TimeSpan last = table.Now;
        while (table.Find(key) is { IsRunning: true } health && health.Run == run)
        {
            VersionView seen = versions.View;
            TimeSpan pause = last + IntervalOf(health, seen) - table.Now;
            if (pause > TimeSpan.Zero)
            {
                await WaitForChangeAsync(seen, pause, cancellation);
                continue;
            }

            await prober.ProbeAsync(key, cancellation);
            last = table.Now;
        }
    }

    private TimeSpan IntervalOf(VersionHealth health, VersionView view)
    {
        TimeSpan frequent = options.RolloutInterval < options.Interval ? options.RolloutInterval : options.Interval;
        RolloutHold? hold = view.TrafficOf(health.Key.Application).Rollout;
        if (hold is not { IsOpen: true, IsRejected: false } || !view.Serves(health.Key with { Version = hold.Version }))
            return health is { Checked: HealthState.Unknown, FailuresInARow: 0 } && prober.MayProbe(health.Key)
                ? frequent
                : options.Interval;
        if (health.Key.Version != hold.Version)
            return health.Key.Version == hold.Baseline ? frequent : options.Interval;

        // Without requests, the gate waits for the first probes.
        bool isAwaited =
            (!health.HasGateway || hold.Stage == MemberStage.Standby)
            && health.FailuresInARow == 0
            && health.History.Latest.Probes.Count - health.Started.Probes.Count < QuickProbes;
        return isAwaited && QuickInterval < frequent ? QuickInterval : frequent;
    }

    private async Task WaitForChangeAsync(VersionView seen, TimeSpan timeout, CancellationToken cancellation) =>
        await Deadline.TryWaitAsync(
            token => versions.WaitAsync(view => !ReferenceEquals(view, seen), token),
            // Timers round down to milliseconds.
            TimeSpan.FromMilliseconds(Math.Ceiling(timeout.TotalMilliseconds)),
            clock,
            cancellation
        );
}
