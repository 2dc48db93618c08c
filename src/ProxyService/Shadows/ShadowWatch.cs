using VersionManager.Contracts.Control;
using VersionManager.Hosting;
using VersionManager.ProxyService.ShadowRecords;

namespace VersionManager.ProxyService.Shadows;

/// <summary>Ends shadows that fill the disk, have crashed, have lost their command, or whose version is deployed.</summary>
internal sealed class ShadowWatch(
    ShadowRunner runner,
    ShadowTable table,
    ShadowAdmission admission,
    ShadowGuests guests,
    ShadowDisk disk,
    TimeProvider clock,
    ILogger<ShadowRunner> log
) : SupervisedLoop(clock)
{
    // The disk is checked again before a shadow that writes this fast could use up what is available.
    private const double BytesPerMillisecond = 2e6;
    private static readonly TimeSpan MeasurementInterval = TimeSpan.FromSeconds(1);

    private Task _measuring = Task.CompletedTask;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        runner.Resume();
        return base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await _measuring.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await runner.DisposeAsync();
    }

    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        await table.WaitForAnyAsync(shadow => shadow.IsLive || shadow.NeedsLease, stoppingToken);
        long available = disk.Available;
        foreach (ShadowRecord shadow in table.All)
            Check(shadow, available);
        if (_measuring.IsCompleted && table.All.Any(shadow => shadow.IsPreparing))
            _measuring = Task.Run(() => MeasureAsync(stoppingToken), stoppingToken);
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Clamp(available / BytesPerMillisecond, 2, 250)), Clock, stoppingToken);
    }

    protected override void ReportFailure(Exception exception, int inARow) => ShadowLog.WatchFailed(log, exception);

    private void Check(ShadowRecord shadow, long available)
    {
        if (shadow.IsLive && available < 0)
        {
            guests.Kill(shadow);
            Measure(shadow);
            runner.Fail(shadow, disk.Full(shadow));
        }
        else if (shadow.Info.State == ShadowState.Removing)
            return;
        else if (admission.IsDeployed(shadow.Key) || (shadow.Info.IsTemporary && runner.HasExpired(shadow)))
            runner.Remove(shadow);
        else if (runner.HasExpired(shadow))
            runner.Fail(shadow, new(ProblemCode.ShadowInterrupted, "The command that prepared the cluster's shadows is gone."));
        else
            runner.FailIfCrashed(shadow);
    }

    // Walking a large folder takes long, so it neither delays the disk check nor takes more than a tenth of the time.
    private async Task MeasureAsync(CancellationToken cancellation)
    {
        long began = Clock.GetTimestamp();
        foreach (ShadowRecord shadow in table.All.Where(shadow => shadow.IsPreparing))
            Measure(shadow);
        await Task.Delay(MeasurementInterval + (9 * Clock.GetElapsedTime(began)), Clock, cancellation);
    }

    private void Measure(ShadowRecord shadow)
    {
        long size = disk.SizeOf(shadow);
        table.Show(shadow, record => record.With(info => info with { DiskBytes = Math.Max(info.DiskBytes, size) }));
    }
}
