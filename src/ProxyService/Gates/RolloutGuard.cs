using VersionManager.Contracts;
using VersionManager.Contracts.Rollouts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Gates;

/// <summary>Takes this node's clients off a version that clearly fails during its rollout, with or without an operator.</summary>
internal sealed class RolloutGuard(
    VersionTable versions,
    RolloutTable rollouts,
    RolloutSampler sampler,
    HealthProber prober,
    GatewayProcesses gateways,
    TimeProvider clock,
    ILogger<RolloutGuard> log
) : SupervisedLoop(clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    // Short windows find a sudden failure after hours of good requests, and long ones find a small increase.
    private static readonly (int Seconds, int Requests)[] Windows = [(0, 10), (1, 20), (12, 100), (60, 500), (600, 5000)];

    private readonly Dictionary<string, Task> _checks = [];

    /// <summary>The first gate that fails in any window; null if none does.</summary>
    public static GateResult? FindFailure(RolloutSnapshot snapshot) =>
        Windows
            .Select(window => snapshot.OfLast(TimeSpan.FromSeconds(window.Seconds), window.Requests))
            // Routes are counted over the whole rollout, so once is enough.
            .Select(
                (sample, index) => GateRules.FindLocalFailure(snapshot.Policy, sample, withRoutes: index == Windows.Length - 1)
            )
            .FirstOrDefault(failure => failure is not null);

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await Task.WhenAll(_checks.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        VersionView now = await versions.WaitAsync(view => Guarded(view).Any(), stoppingToken);

        // A slow hook of one application must not delay the others.
        foreach (string application in Guarded(now).Where(name => _checks.GetValueOrDefault(name) is not { IsCompleted: false }))
        {
            if (_checks.Remove(application, out Task? finished))
                await finished;
            if (rollouts.Find(application) is not null)
                _checks[application] = CheckAsync(application, stoppingToken);
        }

        await Task.Delay(Interval, Clock, stoppingToken);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow) => HealthLog.CheckFailed(log, exception);

    private static IEnumerable<string> Guarded(VersionView view) =>
        view
            .Traffic.Where(traffic => traffic.Value.Rollout is { IsOpen: true } hold && hold.Allows(MemberStage.Standby))
            .Select(traffic => traffic.Key);

    private async Task CheckAsync(string application, CancellationToken cancellation)
    {
        RolloutSnapshot snapshot = await sampler.ReadAsync(application, cancellation);
        if (snapshot is not { New.Health.Key: var key, Empty.Failure: null })
            return;
        if (gateways.FaultOf(key) is { Kind: GatewayFaultKind.Lasting } fault)
        {
            Reject(key, snapshot.Empty.Id, GateRules.Health, fault.Reason);
            return;
        }
        if (FindFailure(snapshot) is not { } failure)
            return;

        // A shared dependency may have failed since the old version's last probe.
        if (failure.Gate != GateRules.Restarts && snapshot.Old is { HasProbes: true } old)
        {
            await prober.ProbeAsync(old.Health.Key, cancellation);
            if (FindFailure(await sampler.ReadAsync(application, cancellation)) is null)
                return;
        }

        Reject(key, snapshot.Empty.Id, failure.Gate, failure.Message);
    }

    private void Reject(ReleaseKey key, string rollout, string gate, string reason)
    {
        versions.Apply(key.Application, new TrafficEvent.CanaryFailed(rollout, reason));
        HealthLog.GateFailed(log, key.Application, key.Version, gate, reason);
    }
}
