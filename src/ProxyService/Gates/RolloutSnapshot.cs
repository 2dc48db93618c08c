using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Gates;

/// <summary>One version of a rollout, with its crashes during the rollout and whether its hook has a say.</summary>
internal sealed record SampledVersion(VersionHealth Health, int Crashes, bool HasProbes);

/// <summary>Both versions at one moment, from which samples of different periods are cut.</summary>
/// <param name="Empty">The sample without its versions.</param>
/// <param name="Policy">The rollout's limits.</param>
/// <param name="Window">Where samples begin.</param>
/// <param name="New">The new version; null until it has started.</param>
/// <param name="Old">The old version; null if there is none.</param>
/// <param name="Now">The time of the snapshot.</param>
internal sealed record RolloutSnapshot(
    RolloutSample Empty,
    GatePolicy Policy,
    SampleWindow Window,
    SampledVersion? New,
    SampledVersion? Old,
    TimeSpan Now
)
{
    private const int MinimumRecent = 10;

    private static readonly TimeSpan RecentLength = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestExtension = TimeSpan.FromSeconds(10);

    /// <summary>The application's secrets, which a route such as that of a webhook may contain.</summary>
    public Redactor Secrets { get; init; } = Redactor.None;

    private RouteSample? NewRoutes =>
        field ??= New?.Health.Routes?.Latest is { } now
            ? new(
                Since(now, Window.Start.New.Routes),
                Since(now, Window.StepStart.New.Routes),
                [],
                Policy.CountSample(Since(now, Window.StepStart.New.Routes)),
                (Now - New.Health.History.TimeOfFirstAfter(Window.Start.New))?.TotalSeconds ?? 0
            )
            : null;

    private RouteSample? OldRoutes =>
        field ??= Old?.Health.Routes?.Latest is { } now
            ? new(
                Since(now, Window.Start.Old.Routes),
                Since(now, Window.EarlierRoutes),
                Since(now, []),
                Policy.CountSample(Since(now, Window.StepStart.Old.Routes))
            )
            : null;

    /// <summary>The sample of the current step.</summary>
    public RolloutSample OfStep() => Cut(Window.StepStart, isSliding: false);

    /// <summary>The sample of the latest period, extended until it has a number of the new version's requests.</summary>
    public RolloutSample OfLast(TimeSpan period, long requests)
    {
        // While the old version serves too, the period must have some of its requests, or a shared outage would go unseen.
        TimeSpan start = Now - period;
        if (
            Empty.Stage == MemberStage.Canary
            && Old?.Health.History.Before(start, MinimumRecent) is { } old
            && start - old.At <= LongestExtension
        )
            start = old.At;
        Reading from = Later(Window.Start.New, New?.Health.History.Before(start, requests));
        return Cut(new(from, Later(Window.Start.Old, Old?.Health.History.Before(from.At))), isSliding: true);
    }

    private static Reading Later(Reading bound, Reading? reading) => reading?.At > bound.At ? reading : bound;

    private RouteCount[] Since(IReadOnlyList<RouteCount> now, IReadOnlyList<RouteCount> earlier) =>
        [.. RouteCount.Since(now, earlier).Select(row => row with { Route = Secrets.Redact(row.Route) })];

    private RolloutSample Cut(ReadingPair from, bool isSliding) =>
        Empty with
        {
            New = New is null
                ? null
                : Describe(New, from.New, Window.Start.New, from.New.Requests.Since(Window.Start.New.Requests), isSliding) with
                {
                    Routes = NewRoutes,
                    Memory = Window.NewMemory.Sample,
                },
            Old = Old is null
                ? null
                : Describe(Old, from.Old, Reading.Zero, Window.History ?? RequestStatistics.Empty, isSliding) with
                {
                    Routes = OldRoutes,
                    Memory = Window.OldMemory.Sample,
                },
        };

    private VersionSample Describe(SampledVersion version, Reading from, Reading start, RequestStatistics earlier, bool isSliding)
    {
        VersionHealth health = version.Health;
        Reading to = health.History.Latest;
        Reading recent = Later(from, health.History.Before(Now - RecentLength, Math.Max(MinimumRecent, Policy.MinimumSample)));
        var requests = new Observations(
            to.Requests.Since(from.Requests),
            to.Requests.Since(recent.Requests),
            earlier,
            health.Waiting,
            Duration(health.History, from, isSliding)
        );
        var probes = new Observations(
            to.Probes.Since(from.Probes),
            to.Probes.Since(Later(start, health.History.BeforeProbes(GateRules.RecentProbes)).Probes),
            from.Probes.Since(start.Probes),
            health.ProbeStarted is { } began ? LatencyHistogram.Of((Now - began).TotalMilliseconds) : LatencyHistogram.Empty,
            (Now - from.At).TotalSeconds
        );
        double uptime = health.IsRunning ? (Now - health.Started.At).TotalSeconds : 0;
        return new(
            health.Key.Version,
            health.Checked,
            health.Failure ?? health.GatewayFailure,
            version.Crashes,
            uptime,
            requests,
            version.HasProbes ? probes : null
        );
    }

    // A burst at the end of a quiet sliding window must not pass for a lasting condition.
    private double Duration(HealthHistory history, Reading from, bool isSliding)
    {
        double first = AgeOf(from.Requests.Count);
        return isSliding ? Math.Min(first, 2 * AgeOf((from.Requests.Count + history.Latest.Requests.Count) / 2)) : first;

        double AgeOf(long request) => (Now - history.TimeOfRequest(request))?.TotalSeconds ?? 0;
    }
}
