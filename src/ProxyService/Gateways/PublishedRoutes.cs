using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Derives each gateway's routes from the running versions and the traffic record.</summary>
internal sealed class PublishedRoutes : IDisposable
{
    private readonly VersionTable _versions;
    private readonly ReleaseStore _store;
    private readonly IGuestHost _guests;
    private readonly ShadowTable _shadows;
    private readonly SettingStore _settings;
    private readonly TimeProvider _clock;
    private readonly long _first;
    private readonly Lock _lock = new();
    private readonly ChangeFeed<ImmutableSortedDictionary<string, GatewayRoutes>> _feed;
    private ImmutableHashSet<ReleaseKey> _draining = [];
    private ImmutableDictionary<string, TimeSpan> _fences = ImmutableDictionary<string, TimeSpan>.Empty;
    private long _last;
    private volatile bool _isStarted;

    /// <summary>A table that is empty until it is started.</summary>
    /// <param name="versions">What runs, and what is being stopped.</param>
    /// <param name="store">The releases, which have the gateway sections.</param>
    /// <param name="guests">Where the versions are.</param>
    /// <param name="shadows">The shadows, which get copies of requests.</param>
    /// <param name="settings">The operator's settings for gateways.</param>
    /// <param name="first">The first number; greater than any that an earlier daemon gave out.</param>
    /// <param name="clock">Counts waits.</param>
    public PublishedRoutes(
        VersionTable versions,
        ReleaseStore store,
        IGuestHost guests,
        ShadowTable shadows,
        SettingStore settings,
        long first,
        TimeProvider clock
    )
    {
        (_versions, _store, _guests, _first, _last, _clock) = (versions, store, guests, first, first, clock);
        (_shadows, _settings) = (shadows, settings);
        _feed = new ChangeFeed<ImmutableSortedDictionary<string, GatewayRoutes>>(
            ImmutableSortedDictionary.Create<string, GatewayRoutes>(StringComparer.Ordinal),
            clock
        );
    }

    /// <summary>Called after each change, with no lock held.</summary>
    public event Action? Changed;

    /// <summary>By application, its routes; an application whose last version went stays, with none.</summary>
    public ImmutableSortedDictionary<string, GatewayRoutes> All => _feed.Value;

    /// <summary>Begins to follow what runs. Called when the guests that outlived the last daemon are found again, and not
    /// before.</summary>
    public void Start()
    {
        _versions.Changed += Refresh;
        _guests.Changed += Refresh;
        _shadows.Changed += OnShadowChanged;
        _isStarted = true;
        Refresh();
    }

    /// <summary>The applications whose gateways vote.</summary>
    public IEnumerable<string> Voting => All.Where(routes => routes.Value.Voting is not null).Select(routes => routes.Key);

    /// <summary>Waits until some gateway votes.</summary>
    public Task WaitForVotingAsync(CancellationToken cancellation) => _feed.WaitAsync(_ => Voting.Any(), cancellation);

    /// <summary>Publishes the settings that gateways get with their routes.</summary>
    public void SettingsChanged()
    {
        if (_isStarted)
            Refresh();
    }

    /// <summary>The routes of an application at this moment.</summary>
    public GatewayRoutes Of(string application) => All.GetValueOrDefault(application) ?? new GatewayRoutes(_first, []);

    /// <summary>The version gets nothing new from now on, until it is gone.</summary>
    /// <returns>The routes that say so.</returns>
    public GatewayRoutes Drain(ReleaseKey key)
    {
        lock (_lock)
            _draining = _draining.Add(key);
        Refresh();
        return Of(key.Application);
    }

    /// <summary>Tells the gateway to cut off its requests after a grace period. It lasts as long as clients are paused.</summary>
    /// <returns>The routes that say so.</returns>
    public GatewayRoutes Fence(string application, TimeSpan grace)
    {
        lock (_lock)
            _fences = _fences.SetItem(application, grace > TimeSpan.Zero ? grace : TimeSpan.Zero);
        Refresh();
        return Of(application);
    }

    /// <summary>The routes of an application, as soon as they are not those of <paramref name="after"/>, or when
    /// <paramref name="wait"/> is over.</summary>
    public async Task<GatewayRoutes> WatchAsync(string application, long after, TimeSpan wait, CancellationToken cancellation)
    {
        using var ended = new CancellationTokenSource(wait, _clock);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(ended.Token, cancellation);
        try
        {
            if (wait > TimeSpan.Zero)
                await _feed.WaitAsync(_ => Of(application).Sequence != after, both.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Nothing changed.
        }
        return Of(application);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _versions.Changed -= Refresh;
        _guests.Changed -= Refresh;
        _shadows.Changed -= OnShadowChanged;
    }

    private void OnShadowChanged(ShadowRecord? before, ShadowRecord? after) => Refresh();

    private void Refresh()
    {
        lock (_lock)
        {
            VersionView view = _versions.View;
            _draining = [.. _draining.Where(view.Running.Contains)];
            _fences = _fences.RemoveRange(_fences.Keys.Where(application => !IsPaused(view.TrafficOf(application))));
            ILookup<string, GatewayRoute> running = RunningVersions(view);
            ImmutableSortedDictionary<string, GatewayRoutes> next = All;
            foreach (string application in running.Select(group => group.Key).Union(All.Keys).Union(_fences.Keys))
            {
                GatewayRoutes routes = Derive(view, application, [.. running[application]]) with
                {
                    Shadow = ShadowOf(application),
                    JournalBytes = _settings.GatewayOf(application).JournalBytes,
                    Voting = _settings.GatewayOf(application).Voting,
                };
                if (next.GetValueOrDefault(application) is not { } old || !AreEquivalent(old, routes))
                    next = next.SetItem(application, routes with { Sequence = ++_last });
            }
            if (ReferenceEquals(next, All))
                return;
            _feed.Publish(next);
        }
        Changed?.Invoke();
    }

    private ILookup<string, GatewayRoute> RunningVersions(VersionView view) =>
        (
            from guest in _guests.All
            let key = new ReleaseKey(guest.Application, guest.Version)
            where guest.State == GuestState.Running && view.Running.Contains(key)
            let manifest = _store.Find(key)?.Manifest
            where manifest?.Gateway is not null
            let traffic = view.TrafficOf(key.Application)
            // A peer's tombstone does not close an exclusive version: no other has its data.
            let takesClients = Admits(traffic, key.Version)
                && (traffic.IsExclusive || view.TakesClients(key))
                && !view.IsClosed(key)
            orderby key.Version descending
            select (
                key.Application,
                Route: new GatewayRoute(
                    key.Version,
                    guest.PrivateAddress,
                    Draining: !takesClients || _draining.Contains(key),
                    manifest.Gateway!,
                    manifest.Predecessor,
                    Behind: traffic is { IsExclusive: false, IsSingle: false }
                        && key.Version > (traffic.ReadWatermark ?? key.Version)
                        && !IsSelfContainedCanary(view, key, manifest)
                )
            )
        ).ToLookup(entry => entry.Application, entry => entry.Route, StringComparer.Ordinal);

    private GatewayRoutes Derive(VersionView view, string application, GatewayRoute[] running)
    {
        TrafficRecord traffic = view.TrafficOf(application);
        CanaryRoute? canary = CanaryOf(view, application, running);
        if (traffic.IsSingle)
        {
            IEnumerable<Version> available = running.Where(route => !route.Draining).Select(route => route.Version);
            Version? chosen = SingleRules.Choose(traffic, available, view.FactsOf(application));
            GatewayRoute[] routes = [.. running.Select(route => route with { Draining = route.Version != chosen })];
            return new GatewayRoutes(_last, routes) { IsSingle = true, Canary = canary };
        }
        Version[] returning = traffic.IsExclusive
            ? []
            : [.. Returning(view, application).Except(running.Select(route => route.Version)).Except(traffic.Stale)];
        // The HTTP gateway needs closed versions for their translators. A program might fall back to them, so it sees none.
        bool hidesClosed = running.Any(route => route.Gateway.Program is not null);
        GatewayRoute[] listed =
        [
            .. running.Where(route =>
                !hidesClosed || (Admits(traffic, route.Version) && !view.IsClosed(new ReleaseKey(application, route.Version)))
            ),
        ];
        return new GatewayRoutes(_last, listed, returning.Length > 0 ? returning : null)
        {
            Canary = canary,
            Provisional = ProvisionalOf(view, application),
            IsExclusive = traffic.IsExclusive,
            IsPaused = IsPaused(traffic),
            FenceMilliseconds = _fences.TryGetValue(application, out TimeSpan grace) ? (long)grace.TotalMilliseconds : null,
        };
    }

    private ShadowRoute? ShadowOf(string application) =>
        _shadows.Find(application) is { Mirror: { } stage } shadow
        && _store.Find(shadow.Key)?.Manifest is { Gateway: { } gateway } manifest
        && _guests.Shadows.FirstOrDefault(guest => guest.Application == shadow.Guest.Application)
            is { State: GuestState.Running } running
            ? new ShadowRoute(
                shadow.Info.Id,
                new GatewayRoute(manifest.Version, running.PrivateAddress, Draining: false, gateway, manifest.Predecessor),
                stage,
                shadow.Info.ReadsOnly
            )
            : null;

    // Until it has been migrated, a canary gets replicated writes and no clients.
    private static CanaryRoute? CanaryOf(VersionView view, string application, GatewayRoute[] running) =>
        view.TrafficOf(application) is { IsExclusive: false, Rollout: { } hold } traffic
        && hold.Version != traffic.Active
        && running.Any(route => route.Version == hold.Version && !route.Draining)
            ? view.CanaryOf(application) ?? (traffic.IsSingle ? null : new CanaryRoute(hold.Version, new CanaryRule()))
            : null;

    // An operator who stops the old version gives up the rollback, and writes no longer wait for it.
    private Version? ProvisionalOf(VersionView view, string application) =>
        view.TrafficOf(application) is { IsExclusive: false, Rollout: { IsOpen: true, Baseline: { } baseline } hold } traffic
        && hold.Version == traffic.Active
        && !traffic.Stale.Contains(baseline)
        && IsExpected(view, new ReleaseKey(application, baseline))
            ? hold.Version
            : null;

    // The read watermark rises only after the last wave. A version without shared data need not wait for it.
    private static bool IsSelfContainedCanary(VersionView view, ReleaseKey key, ReleaseManifest manifest) =>
        view.HoldOf(key) is { IsCaughtUp: true, IsRejected: false } && manifest is { Hooks.Migrate: null } or { Ports.Count: 0 };

    private static bool Admits(TrafficRecord traffic, Version version) =>
        traffic.IsExclusive ? version == traffic.Open : !traffic.Stale.Contains(version);

    private static bool IsPaused(TrafficRecord traffic) => traffic is { IsExclusive: true, Open: null };

    private static bool AreEquivalent(GatewayRoutes old, GatewayRoutes next) =>
        old.Versions.SequenceEqual(next.Versions)
        && (old.Canary, old.Provisional, old.Shadow) == (next.Canary, next.Provisional, next.Shadow)
        && (old.JournalBytes, old.Voting) == (next.JournalBytes, next.Voting)
        && (old.Returning ?? []).SequenceEqual(next.Returning ?? [])
        && (old.IsExclusive, old.IsSingle, old.IsPaused, old.FenceMilliseconds)
            == (next.IsExclusive, next.IsSingle, next.IsPaused, next.FenceMilliseconds);

    private IEnumerable<Version> Returning(VersionView view, string application) =>
        view.TrafficOf(application)
            .InSync.Select(version => new ReleaseKey(application, version))
            .Where(key => IsExpected(view, key))
            .Select(key => key.Version)
            .Order();

    private bool IsExpected(VersionView view, ReleaseKey key) =>
        view.StateOf(key).ShallRun && _store.Find(key)?.Manifest.Gateway is not null;
}
