using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Health;

/// <summary>What is known about the health of one version. Times are those of <see cref="HealthTable.Now"/>.</summary>
internal sealed record VersionHealth(ReleaseKey Key, HealthHistory History)
{
    private const int MinimumRequests = 10;
    private const double FailingPercent = 50;
    private const double RecoveredPercent = 25;

    private static readonly TimeSpan ShortestWindow = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestWindow = TimeSpan.FromMinutes(10);

    /// <summary>The health hook; null for none.</summary>
    public IReadOnlyList<string>? Hook { get; init; }

    /// <summary>Whether its requests pass the built-in gateway, which measures them.</summary>
    public bool HasGateway { get; init; }

    /// <summary>Increases with each start, so that a late probe of an earlier guest can be ignored.</summary>
    public int Run { get; init; }

    /// <summary>The reading when it started or was found running.</summary>
    public Reading Started { get; init; } = Reading.Zero;

    /// <summary>The state by its guest and its hook alone.</summary>
    public HealthState Checked { get; init; } = HealthState.Stopped;

    /// <summary>Why the last probe failed, or why it is down.</summary>
    public string? Failure { get; init; }

    /// <summary>Which files its guest does not keep or see; null for none.</summary>
    public string? Warning { get; init; }

    /// <inheritdoc cref="AppHealthInfo.UnsavedFolders"/>
    public IReadOnlyList<string>? UnsavedFolders { get; init; }

    /// <summary>What the last probe warned of; null for nothing.</summary>
    public string? HookWarning { get; init; }

    public int FailuresInARow { get; init; }

    /// <summary>When the running probe began; null if none runs.</summary>
    public TimeSpan? ProbeStarted { get; init; }

    /// <summary>The state by its latest requests alone.</summary>
    public HealthState Serving { get; init; }

    /// <summary>Why clients cannot reach it through its gateway; null if that has not failed.</summary>
    public string? GatewayFailure { get; init; }

    /// <summary>Why clients cannot reach its ports; null if they can.</summary>
    public string? ClientFailure { get; init; }

    /// <summary>The ages of its requests without a response.</summary>
    public LatencyHistogram Waiting { get; init; } = LatencyHistogram.Empty;

    /// <summary>Its responses by route; null without a gateway that counts them.</summary>
    public RouteHistory? Routes { get; init; }

    /// <inheritdoc cref="GatewayVersionUsage.ServedHost"/>
    public string? ServedHost { get; init; }

    /// <summary>The share of writes among its requests since the gateway started.</summary>
    public double WriteShare { get; init; }

    /// <summary>When <see cref="State"/> last changed.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>How long the last reading of the gateway's counters took; null before the first.</summary>
    private TimeSpan? PollTime { get; init; }

    public bool IsRunning => Checked is not (HealthState.Down or HealthState.Stopped);

    public HealthState State =>
        IsRunning && (GatewayFailure ?? ClientFailure) is not null ? HealthState.Unhealthy
        : IsRunning && (Checked == HealthState.Unknown || Serving == HealthState.Unhealthy) ? Serving
        : Checked;

    public string? Reason =>
        (IsRunning ? ClientFailure : null)
        ?? Failure
        ?? (State == HealthState.Unhealthy ? GatewayFailure ?? "Most of its latest requests failed." : null);

    /// <summary>After a start. A version that this daemon started has just passed its hook.</summary>
    public VersionHealth AfterStart(ReleaseManifest? manifest, TimeSpan now, bool wasFound) =>
        new(Key, History)
        {
            Hook = manifest?.Hooks.Health,
            HasGateway = manifest?.Gateway is { Program: null },
            Run = Run + 1,
            Routes = Routes,
            ServedHost = ServedHost,
            Started = History.Latest with { At = now },
            Checked = wasFound || manifest?.Hooks.Health is null ? HealthState.Unknown : HealthState.Healthy,
        };

    /// <summary>After a probe, which succeeded if there is no failure.</summary>
    public VersionHealth AfterProbe(Reading now, TimeSpan duration, string? failure, int threshold)
    {
        var probe = new RequestStatistics(failure is null ? 0 : 1, LatencyHistogram.Of(duration.TotalMilliseconds));
        int inARow = failure is null ? 0 : FailuresInARow + 1;
        HealthState failing = inARow >= threshold ? HealthState.Unhealthy : Checked;
        return this with
        {
            History = History.Add(now with { Probes = now.Probes.Plus(probe) }),
            Failure = failure,
            FailuresInARow = inARow,
            Checked = failure is null ? HealthState.Healthy : failing,
        };
    }

    /// <summary>After a reading of the gateway's counters, which took <paramref name="pollTime"/>.</summary>
    public VersionHealth AfterRequests(Reading now, GatewayVersionUsage usage, GatewayVersionUsage? previous, TimeSpan pollTime)
    {
        RequestStatistics added = Foreground(usage).Since(Foreground(previous));

        // The poll before the requests counts, because a rollout's first poll already feels that rollout's load.
        double poll = (PollTime ?? pollTime).TotalMilliseconds;
        if (added.Count > 0)
            added = added with { PollTimes = new(LatencyHistogram.BucketOf(poll), [added.Count], added.Count * poll) };
        RequestStatistics background = Background(usage).Since(Background(previous));
        HealthHistory history = History.Add(
            now with
            {
                Requests = now.Requests.Plus(added),
                Background = now.Background.Plus(background),
            }
        );
        Reading recent = history.Before(now.At - ShortestWindow);
        Reading[] bounds =
        [
            Started,
            history.Before(now.At - LongestWindow),
            history.Latest.AllRequests.Count - recent.AllRequests.Count >= MinimumRequests
                ? recent
                : history.Before(recent.At, MinimumRequests),
        ];
        RequestStatistics latest = history.Latest.AllRequests.Since(
            bounds.MaxBy(reading => reading.AllRequests.Count)!.AllRequests
        );
        bool fails = latest.ErrorPercent > (Serving == HealthState.Unhealthy ? RecoveredPercent : FailingPercent);
        return this with
        {
            History = history,
            PollTime = pollTime,
            ServedHost = usage.ServedHost ?? ServedHost,
            Waiting = usage.Waiting ?? LatencyHistogram.Empty,
            Routes = usage.Routes is { } routes ? (Routes ?? RouteHistory.Empty).Add(routes, now.At) : Routes,
            WriteShare = (double)usage.Writes / Math.Max(1, usage.Reads + usage.Writes),
            Serving = (fails, latest.Count) switch
            {
                (true, >= MinimumRequests) => HealthState.Unhealthy,
                (false, > 0) => HealthState.Healthy,
                _ => HealthState.Unknown,
            },
        };

        static RequestStatistics Background(GatewayVersionUsage? usage) => usage?.Background ?? RequestStatistics.Empty;

        static RequestStatistics Foreground(GatewayVersionUsage? usage) =>
            (usage?.Requests ?? RequestStatistics.Empty).Since(Background(usage));
    }
}
