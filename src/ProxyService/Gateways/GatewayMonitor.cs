namespace VersionManager.ProxyService.Gateways;

/// <summary>Finds out whether the process of one application's gateway serves. That it runs does not prove it.</summary>
internal sealed class GatewayMonitor(
    string application,
    GatewayProcessOptions options,
    GatewayFolders folders,
    GatewayCertificates certificates,
    TimeProvider clock,
    Action faultChanged
)
{
    private const int LastingFailures = 3;

    private static readonly TimeSpan LastingTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private volatile GatewayFault? _fault = GatewayFault.Starting(application);
    private int _failures;
    private long _firstFailure;
    private int _exits;
    private TimeSpan _lastRun;

    /// <summary>Why the wanted gateway does not serve; null if it does.</summary>
    public GatewayFault? Fault => _fault;

    /// <summary>Forgets the failures of a gateway that is no longer wanted.</summary>
    public void Reset()
    {
        (_failures, _exits) = (0, 0);
        Set(GatewayFault.Starting(application));
    }

    /// <summary>Records that the process in use has exited after running for some time.</summary>
    public void Exited(TimeSpan ran)
    {
        if (ran >= options.Settled)
            Reset();
        else
            (_exits, _lastRun) = (_exits + 1, ran);
    }

    /// <summary>Records that the gateway did not start, or exited soon.</summary>
    public void Failed(string reason)
    {
        if (_failures++ == 0)
            _firstFailure = clock.GetTimestamp();
        bool lasts = _failures >= LastingFailures && clock.GetElapsedTime(_firstFailure) >= LastingTime;
        Set(new GatewayFault(lasts ? GatewayFaultKind.Lasting : GatewayFaultKind.Interrupted, reason));
    }

    /// <summary>Checks a running process until the token is cancelled. A release's program can be observed only to run.</summary>
    public async Task WatchAsync(GatewayRecord current, CancellationToken cancellation)
    {
        await Task.Delay(clock.Left(current.Since, Probation(current)), clock, cancellation);
        _failures = _exits;
        if (current.Spec.Release is not null)
        {
            Set(null);
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellation);
        }
        using var client = new GatewayClient(folders.SocketOf(application));
        long responded = clock.GetTimestamp();
        while (true)
        {
            bool responds = await client.UsageAsync(cancellation) is not null;
            if (responds)
                responded = clock.GetTimestamp();
            Set(responds ? CertificateFault(current) : Silence(clock.GetElapsedTime(responded)));
            await Task.Delay(responds ? options.CheckInterval : RetryInterval, clock, cancellation);
        }
    }

    // In a crash loop every process starts well, so it must outlast the one before.
    private TimeSpan Probation(GatewayRecord current) =>
        _exits > 1 ? TimeSpan.FromTicks(Math.Min(options.Settled.Ticks, (options.Observed + (2 * _lastRun)).Ticks))
        : current.Spec.Release is null ? TimeSpan.Zero
        : options.Observed;

    private GatewayFault Silence(TimeSpan time) =>
        time < options.ResponseTimeout
            ? _fault ?? GatewayFault.Starting(application)
            : new GatewayFault(
                GatewayFaultKind.Lasting,
                $"The gateway of '{application}' does not respond. Its log is {folders.LogOf(application)}. "
                    + "If you kill its process, the daemon starts another."
            );

    private GatewayFault? CertificateFault(GatewayRecord current) =>
        current.Spec.HttpsPort is not null
        && certificates.Find(application)?.Current is { NotAfter: var end }
        && end < clock.GetUtcNow()
            ? new GatewayFault(
                GatewayFaultKind.Lasting,
                $"The certificate of the gateway of '{application}' expired at {end:u}. "
                    + "Renew its files, or name others with Set-AppGateway."
            )
            : null;

    private void Set(GatewayFault? fault)
    {
        if (_fault == fault)
            return;
        _fault = fault;
        faultChanged();
    }
}
