using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Watches a restarted version's health, and its requests if the restart has gates.</summary>
internal sealed class RestartWatch(
    VersionTable versions,
    HealthTable health,
    RequestCollector requests,
    SettingStore settings,
    HandoverTable table,
    PageWatches watches,
    TimeProvider clock
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Asks the running process for its pages, before clients are held; null if no requests will be judged.</summary>
    public async Task<PageWatch?> ReadPagesAsync(HandoverRecord record)
    {
        if (record.Request.Gates is null || health.Find(record.Key) is not { HasGateway: true })
            return null;
        PageWatch? pages = watches.Create(record.Key, record.Key);
        await (pages?.ReadBaselineAsync() ?? Task.CompletedTask);
        return pages;
    }

    /// <summary>Reads the baseline while clients are held; null if no requests will be judged.</summary>
    public async Task<RestartSample?> BeginAsync(HandoverRecord record, PageWatch? pages, CancellationToken cancellation)
    {
        if (record.Request.Gates is not { } policy)
            return null;
        await requests.CollectAsync(record.Key.Application, cancellation);
        return health.Find(record.Key) is { HasGateway: true } before
            ? new RestartSample(policy, before, health.Now) { Pages = pages }
            : null;
    }

    /// <exception cref="RefusalException">The version has failed.</exception>
    public async Task RunAsync(HandoverRecord record, RestartSample? sample, CancellationToken cancellation)
    {
        (ReleaseKey key, HandoverRequest request) = (record.Key, record.Request);
        if (sample is null)
        {
            await StayHealthyAsync(key, TimeSpan.FromSeconds(request.ObserveSeconds), cancellation);
            return;
        }
        long start = clock.GetTimestamp();
        while (true)
        {
            await StayHealthyAsync(key, Interval, cancellation);
            await requests.CollectAsync(key.Application, cancellation);
            double overtime = clock.GetElapsedTime(start).TotalSeconds - request.ObserveSeconds;
            bool isFinal = overtime >= (request.SampleTimeoutSeconds ?? 0);
            (GateOutcome outcome, string message) = sample.Judge(
                health.Find(key)!,
                health.Now,
                isFinal,
                settings.RedactorOf(key.Application)
            );
            if (outcome == GateOutcome.Failed)
                throw new RefusalException(ProblemCode.GuestFailed, $"{key} failed a gate after its restart.", message);
            if (isFinal && outcome == GateOutcome.Inconclusive)
                table.Warn(key.Application, $"The gates had too little data to judge the restart. {message}");
            if (isFinal || (overtime >= 0 && outcome == GateOutcome.Passed))
                return;
        }
    }

    private async Task StayHealthyAsync(ReleaseKey key, TimeSpan time, CancellationToken cancellation)
    {
        if (await Deadline.TryWaitAsync(token => versions.WaitAsync(HasFailed, token), time, clock, cancellation))
            throw new RefusalException(
                ProblemCode.GuestFailed,
                $"{key} {(versions.View.Running.Contains(key) ? "became unhealthy" : "exited")} after its restart.",
                "See Get-AppHealth and Get-VmLog."
            );

        bool HasFailed(VersionView view) =>
            !view.Running.Contains(key) || view.TrafficOf(key.Application).Unhealthy.Contains(key.Version);
    }
}
