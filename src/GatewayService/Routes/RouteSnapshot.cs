using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Canaries;

namespace VersionManager.GatewayService.Routes;

/// <summary>An immutable snapshot of the routes: which versions run, and the order in which reads ask them.</summary>
/// <remarks>A snapshot describes the routes of ordinary clients. <see cref="For"/> gives a canary's clients their own.</remarks>
internal sealed class RouteSnapshot
{
    private static readonly object CanaryUnreachable = new();

    private readonly GatewayRoutes _source;
    private readonly TaskCompletionSource _replaced;
    private readonly HashSet<Version> _activeVersions;
    private readonly Route[] _visible;
    private readonly bool _isSelected;
    private readonly (CanarySelector Selector, RouteSnapshot Routes)? _selection;

    /// <param name="source">The daemon's routes.</param>
    /// <param name="routes">Their parsed versions.</param>
    /// <exception cref="FormatException">The canary rule is invalid.</exception>
    public RouteSnapshot(GatewayRoutes source, IEnumerable<Route> routes)
        : this(source, routes, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), isSelected: false)
    {
        if (Canary is not null && source.Canary?.Rule is { } rule)
            _selection = (new CanarySelector(rule), new RouteSnapshot(source, All, _replaced, isSelected: true));
    }

    private RouteSnapshot(GatewayRoutes source, IEnumerable<Route> routes, TaskCompletionSource replaced, bool isSelected)
    {
        (_source, _replaced, _isSelected) = (source, replaced, isSelected);
        All = [.. routes.OrderByDescending(route => route.Version)];
        Canary = All.FirstOrDefault(route =>
            route.Version == source.Canary?.Version && !IsExclusive && (IsSingle || !route.Draining)
        );
        Active = [.. All.Where(route => IsSingle && isSelected ? route == Canary : !route.Draining)];
        _activeVersions = [.. Active.Select(route => route.Version)];
        _visible = [.. Active.Where(route => !Hides(route.Version))];
        // No translation passes through a standby, which is newer than every active version.
        HasTranslator = All.SkipWhile(route => !IsActive(route.Version)).Any(route => route.Gateway.Translator is not null);
        // A version that is behind lacks acknowledged writes: it is asked only when no other version has an answer.
        ReadOrder = [.. _visible.OrderBy(route => route.Behind).ThenBy(route => route != Canary)];
    }

    /// <summary>The routes before the daemon has sent any.</summary>
    public static RouteSnapshot Empty() => new(new GatewayRoutes(-1, []), []);

    /// <summary>The daemon's sequence of these routes; -1 before it has sent any.</summary>
    public long Sequence => _source.Sequence;

    /// <summary>Whether clients move only by cutover, so that at most one version is active.</summary>
    public bool IsExclusive => _source.IsExclusive;

    /// <summary>Whether the versions share their data, so that each request goes to one of them.</summary>
    public bool IsSingle => _source.IsSingle;

    /// <summary>Whether writes go to every active version.</summary>
    public bool FansOut => !IsExclusive && !IsSingle;

    /// <summary>Whether a request may pass through a translator.</summary>
    public bool HasTranslator { get; }

    /// <summary>Whether no version is active because clients are paused.</summary>
    public bool IsPaused => _source.IsPaused;

    /// <summary>The size limit of the write journal; null while it is off.</summary>
    public long? JournalBytes => _source.JournalBytes;

    /// <summary>Null unless reads are served by majority.</summary>
    public VotingSettings? Voting => _source.Voting;

    /// <summary>Every running version, newest first.</summary>
    public IReadOnlyList<Route> All { get; }

    /// <summary>The versions that take new requests, newest first.</summary>
    public IReadOnlyList<Route> Active { get; }

    /// <summary>Those whose responses the client may see, in the order in which reads ask them.</summary>
    public IReadOnlyList<Route> ReadOrder { get; }

    /// <summary>The version that responds only to selected clients; null for none.</summary>
    public Route? Canary { get; }

    /// <summary>The version that a rollback would withdraw, with the writes that only it has; null for none.</summary>
    public Version? Provisional => Canary?.Version ?? _source.Provisional;

    /// <summary>Whether some version can respond to the client.</summary>
    public bool CanRespond => _visible.Length > 0;

    /// <summary>Completes when a newer snapshot has replaced this one.</summary>
    public Task Replaced => _replaced.Task;

    /// <summary>The routes of a request.</summary>
    public RouteSnapshot For(HttpContext context) =>
        _selection is var (selector, routes)
        && selector.Selects(context)
        && !(CanRespond && context.Items.ContainsKey(CanaryUnreachable))
            ? routes
            : this;

    /// <summary>Gives a request that could not be sent the routes of ordinary clients, as long as those have a version.</summary>
    /// <returns>False if it was not meant for a canary, or has fallen back before.</returns>
    public bool TryFallBack(HttpContext context) => _isSelected && context.Items.TryAdd(CanaryUnreachable, null);

    /// <summary>Whether <paramref name="version"/> takes new requests.</summary>
    public bool IsActive(Version version) => _activeVersions.Contains(version);

    /// <summary>Whether <paramref name="version"/> takes new requests from any client.</summary>
    public bool IsOpen(Version version) => IsActive(version) || version == Canary?.Version;

    /// <summary>Whether <paramref name="version"/> is a canary whose responses the client must not see.</summary>
    public bool Hides(Version version) => !_isSelected && version == Canary?.Version;

    /// <summary>
    /// The version whose rules classify a request: the newest that speaks the client's interface, since it knows the interface
    /// best.
    /// </summary>
    /// <param name="spoken">The client's interface; null for every version's.</param>
    /// <exception cref="InvalidOperationException">No version takes new requests.</exception>
    public Route Speaking(Version? spoken) =>
        !CanRespond ? throw new InvalidOperationException("No version takes new requests.")
        : spoken is null ? _visible[0]
        : _visible.FirstOrDefault(route => route.Version <= spoken) ?? _visible[^1];

    /// <summary>Completes <see cref="Replaced"/>.</summary>
    public void Replace() => _replaced.TrySetResult();
}
