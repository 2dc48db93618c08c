using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Versions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>The routes that gateways poll for. There are none until the reconciler starts.</summary>
/// <param name="store">The releases, which have the shadows' gateway sections.</param>
/// <param name="guests">Has the shadows' guests.</param>
/// <param name="shadows">The shadows, which get copies of requests.</param>
/// <param name="settings">The operator's settings for gateways.</param>
/// <param name="first">The first sequence number; greater than any that an earlier daemon gave out.</param>
/// <param name="clock">Times waits.</param>
internal sealed class PublishedRoutes(
    ReleaseStore store,
    IGuestHost guests,
    ShadowTable shadows,
    SettingStore settings,
    long first,
    TimeProvider clock
)
{
    private readonly Lock _lock = new();
    private readonly ChangeFeed<ImmutableSortedDictionary<string, GatewayRoutes>> _feed = new(
        ImmutableSortedDictionary.Create<string, GatewayRoutes>(StringComparer.Ordinal),
        clock
    );
    private NodeTraffic? _traffic;
    private long _generation;
    private long _changes;

    /// <summary>Called after each change, with no lock held.</summary>
    public event Action? Changed;

    /// <summary>By application, its routes; an application whose last version went stays, with none.</summary>
    public ImmutableSortedDictionary<string, GatewayRoutes> All => _feed.Value;

    /// <summary>The applications whose gateways vote.</summary>
    public IEnumerable<string> Voting => All.Where(routes => routes.Value.Voting is not null).Select(routes => routes.Key);

    /// <summary>Waits until some gateway votes.</summary>
    public Task WaitForVotingAsync(CancellationToken cancellation) => _feed.WaitAsync(_ => Voting.Any(), cancellation);

    /// <summary>The routes of an application at this moment.</summary>
    public GatewayRoutes Of(string application) => All.GetValueOrDefault(application) ?? new GatewayRoutes(first, []);

    /// <summary>Publishes the plans of a generation, unless that or a later one is published already.</summary>
    public void Publish(NodeTraffic traffic, long generation)
    {
        lock (_lock)
        {
            if (generation <= _generation)
                return;
            (_traffic, _generation) = (traffic, generation);
            if (!TryUpdate(traffic))
                return;
        }
        Changed?.Invoke();
    }

    /// <summary>Publishes changed settings or shadows, which gateways get with their routes.</summary>
    public void Refresh()
    {
        lock (_lock)
        {
            if (_traffic is null || !TryUpdate(_traffic))
                return;
        }
        Changed?.Invoke();
    }

    /// <summary>The routes of an application, as soon as they are not those of <paramref name="after"/>, or when
    /// <paramref name="wait"/> is over.</summary>
    public async Task<GatewayRoutes> WatchAsync(string application, long after, TimeSpan wait, CancellationToken cancellation)
    {
        if (wait > TimeSpan.Zero)
            await Deadline.TryWaitAsync(
                token => _feed.WaitAsync(_ => Of(application).Sequence != after, token),
                wait,
                clock,
                cancellation
            );
        return Of(application);
    }

    private bool TryUpdate(NodeTraffic traffic)
    {
        ImmutableSortedDictionary<string, GatewayRoutes> next = All;
        foreach (string application in traffic.Plans.Keys.Union(All.Keys))
        {
            GatewayRoutes? old = next.GetValueOrDefault(application);
            GatewayRoutes routes = GatewayRouteBuilder.Build(traffic, application) with
            {
                Shadow = ShadowOf(application),
                JournalBytes = settings.GatewayOf(application).JournalBytes,
                Voting = settings.GatewayOf(application).Voting,
            };
            // Ending the fence before the pause would cost the gateway one more poll in it.
            if (routes is { IsPaused: true, FenceMilliseconds: null })
                routes = routes with { FenceMilliseconds = old?.FenceMilliseconds };
            bool hasGateway = traffic.View.Running.Any(key => key.Application == application && traffic.IsRouted(key));
            if (old is null ? hasGateway || routes.FenceMilliseconds is not null : !AreEquivalent(old, routes))
                next = next.SetItem(application, routes with { Sequence = first + ++_changes });
        }
        if (ReferenceEquals(next, All))
            return false;
        _feed.Publish(next);
        return true;
    }

    private ShadowRoute? ShadowOf(string application) =>
        shadows.Find(application) is { Mirror: { } stage } shadow
        && store.Find(shadow.Key)?.Manifest is { Gateway: { } gateway } manifest
        && guests.Shadows.FirstOrDefault(guest => guest.Application == shadow.Guest.Application)
            is { State: GuestState.Running } running
            ? new ShadowRoute(
                shadow.Info.Id,
                new GatewayRoute(manifest.Version, running.PrivateAddress, Draining: false, gateway, manifest.Predecessor),
                stage,
                shadow.Info.ReadsOnly
            )
            : null;

    private static bool AreEquivalent(GatewayRoutes old, GatewayRoutes next) =>
        old.Versions.SequenceEqual(next.Versions)
        && (old.Returning ?? []).SequenceEqual(next.Returning ?? [])
        && old == next with { Sequence = old.Sequence, Versions = old.Versions, Returning = old.Returning };
}
