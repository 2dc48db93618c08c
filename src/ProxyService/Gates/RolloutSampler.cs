using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Gates;

/// <summary>Measures the two versions of each application's rollout.</summary>
internal sealed class RolloutSampler(
    RolloutTable rollouts,
    VersionTable versions,
    HealthTable health,
    CrashCounts crashes,
    HealthProber prober,
    RequestCollector requests,
    IGuestHost guests,
    PageWatches watches,
    SettingStore settings
)
{
    private const double NegligibleShare = 0.05;
    private const double SmallestShare = 0.01;

    private static readonly TimeSpan PageInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PausedPageInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, SampleWindow> _windows = [];
    private readonly Dictionary<string, (string Rollout, PageWatch Watch)> _pages = [];

    /// <exception cref="RefusalException">The application has no rollout.</exception>
    public async Task<RolloutSnapshot> ReadAsync(string application, CancellationToken cancellation)
    {
        await requests.CollectAsync(application, cancellation);
        lock (_windows)
            return Read(
                rollouts.Find(application)
                    ?? throw new RefusalException(
                        ProblemCode.NotFound,
                        $"This node has no rollout of {application}.",
                        "Start one with Invoke-AppUpgrade."
                    )
            );
    }

    private static double WriteExcess(TrafficRecord traffic, VersionHealth? candidate, VersionHealth? old) =>
        traffic.ReplicatesWrites && candidate?.WriteShare > old?.WriteShare + NegligibleShare
            ? candidate.WriteShare / Math.Max(old!.WriteShare, SmallestShare)
            : 1;

    // Until then, a version may fail because its data or its peers are missing.
    private bool GetsClients(ReleaseKey key) =>
        versions.View.TrafficOf(key.Application).Open == key.Version
        || versions.View.CanaryOf(key.Application)?.Version == key.Version;

    private PageWatch? WatchOf(RolloutRecord record, TrafficRecord traffic, ReleaseKey old)
    {
        if (!record.IsOpen || traffic.Rollout is not { IsRejected: false })
            return null;
        // The way out for a program that the requests would disturb.
        if (record.Gates.Accepted?.Any(rule => rule is { Method: null or "GET", Path: "/" or "/*", Status: null }) == true)
            return null;
        if (_pages.TryGetValue(record.Application, out var known) && known.Rollout == record.Id)
            return known.Watch;
        if (watches.Create(old, old with { Version = record.Version }) is not { } watch)
            return null;
        _pages[record.Application] = (record.Id, watch);
        watch.StartBaseline();
        return watch;
    }

    private RolloutSnapshot Read(RolloutRecord record)
    {
        TrafficRecord traffic = versions.View.TrafficOf(record.Application);
        RolloutHold? hold = traffic.Rollout?.Id == record.Id ? traffic.Rollout : null;
        MemberStage stage = hold?.Stage ?? (traffic.Active == record.Version ? MemberStage.Promoted : MemberStage.Waiting);
        VersionHealth? candidate = health.Find(new ReleaseKey(record.Application, record.Version));
        VersionHealth? old = hold?.Baseline is { } baseline ? health.Find(new ReleaseKey(record.Application, baseline)) : null;
        bool hasClients = traffic.IsExclusive
            ? traffic.Active == record.Version && stage > MemberStage.Standby
            : stage >= MemberStage.Canary;
        bool expectsRequests = hasClients && (candidate ?? old) is { HasGateway: true };

        TimeSpan now = health.Now;
        var latest = new ReadingPair(LatestOf(candidate), LatestOf(old));
        if (!_windows.TryGetValue(record.Application, out SampleWindow? window) || window.Id != record.Id)
            window = new(record.Id, record.Step, latest, latest) { EarlierRoutes = old?.Routes?.Earlier ?? [] };
        window = window.For(record.Observation, latest);

        // A version that has lost its clients may have shrunk, so it is no baseline after a restart of the daemon.
        if (record.Gates.MaxMemoryRatio is not null)
            window = window.WithMemory(now, MemoryOf(candidate), traffic.Active == record.Version ? null : MemoryOf(old));
        _windows[record.Application] = window = window.Advance(record.Step, latest, old?.History, expectsRequests);

        bool hasSameHook = candidate?.Hook is { } hook && hook.SequenceEqual(old?.Hook ?? []);
        PageWatch? watch = old is not null && stage >= MemberStage.Standby ? WatchOf(record, traffic, old.Key) : null;
        IReadOnlyList<PageSample>? pages = null;
        bool asksPages = watch is not null && hasClients && hold is { IsSuspected: false };
        if (asksPages && candidate is { IsRunning: true } && GetsClients(candidate.Key))
            pages = watch!.Poll(record.State == RolloutState.Running ? PageInterval : PausedPageInterval);
        else
            watch?.Reset();
        return new(
            new RolloutSample(
                record.Id,
                record.Step,
                stage,
                expectsRequests,
                null,
                null,
                hold?.Failure,
                hasSameHook,
                WriteExcess(traffic, candidate, old)
            )
            {
                Pages = pages,
                AwaitsPages = asksPages && pages is null,
            },
            record.Gates,
            window,
            candidate is null or { State: HealthState.Stopped }
                ? null
                : new(candidate, crashes.During(candidate.Key, record.Id), candidate.Hook is not null),
            old is null ? null : new(old, crashes.During(old.Key, record.Id), old.Hook is not null && prober.MayProbe(old.Key)),
            now
        )
        {
            Secrets = settings.RedactorOf(record.Application),
        };

        Reading LatestOf(VersionHealth? version) =>
            (version?.History.Latest ?? Reading.Zero) with
            {
                At = now,
                Routes = version?.Routes?.Latest ?? [],
            };

        long? MemoryOf(VersionHealth? version) =>
            version is { IsRunning: true } && guests.All.Of(version.Key) is { State: GuestState.Running } guest
                ? MemoryUsage.PrivateOf(guest)
                : null;
    }
}
