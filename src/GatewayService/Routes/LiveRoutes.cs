using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Statistics;

namespace VersionManager.GatewayService.Routes;

/// <summary>The current routes, swapped whole, and the memory of every version that the gateway has seen.</summary>
internal sealed class LiveRoutes(VersionMemory memory, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Version, VersionUse> _uses = [];
    private readonly RouteCatalog _catalog = new(time);
    private RouteSnapshot _current = RouteSnapshot.Empty();
    private GatewayRoutes _routes = new(-1, []);
    private long _left;

    /// <summary>Raised with the daemon's routes just before they take effect. Handlers must not block or throw.</summary>
    public event Action<GatewayRoutes>? Publishing;

    /// <summary>Like <see cref="Publishing"/>, with the parsed routes.</summary>
    public event Action<RouteSnapshot>? Applying;

    /// <summary>The current routes.</summary>
    public RouteSnapshot Current => Volatile.Read(ref _current);

    /// <summary>How much longer requests wait for a version that has missed no write and is being started again; zero or less
    /// where there is none.</summary>
    /// <param name="longest">How long they wait after the version has left.</param>
    public TimeSpan WaitForReturning(TimeSpan longest)
    {
        lock (_gate)
            return _routes.Returning?.Any(version => memory.BehindSince(version) is null) == true
                ? longest - time.GetElapsedTime(_left)
                : TimeSpan.Zero;
    }

    /// <summary>The usage of every version that the gateway has used since its start.</summary>
    public IReadOnlyDictionary<Version, VersionUse> Uses
    {
        get
        {
            lock (_gate)
                return new Dictionary<Version, VersionUse>(_uses);
        }
    }

    /// <summary>Begins to use the daemon's routes.</summary>
    /// <exception cref="FormatException">The daemon sent an invalid route; the routes stay unchanged.</exception>
    public void Publish(GatewayRoutes routes)
    {
        lock (_gate)
        {
            RouteSnapshot next = Build(routes);
            if ((routes.Returning ?? []).Except(_routes.Returning ?? []).Any())
                _left = time.GetTimestamp();
            _routes = routes;
            // A standby misses no write yet. Like any new version, it gets the earlier ones from its first migration.
            memory.Saw(next.All.Select(route => route.Version).SkipWhile(version => !next.IsOpen(version)));
            // A cutover opens a version only after it has received all data, and with single the versions share it.
            if (next is { FansOut: false, Active: [var open] })
                memory.CaughtUp(open.Version);
            foreach (Route route in next.All)
            {
                if (next.Active.FirstOrDefault(active => active.Version < route.Version) is { } replaced)
                    route.Use.Meter.EarlierUrls = replaced.Use.Meter.Urls;
                else
                    route.Use.Meter.EarlierUrls ??= next
                        .All.FirstOrDefault(older => older.Version < route.Version)
                        ?.Use.Meter.Urls;
            }
            Publishing?.Invoke(routes);
            Applying?.Invoke(next);
            Swap(next);
        }
    }

    /// <summary>
    /// Acknowledges a write: succeeds only if every version that takes new requests now has committed the write, and marks every
    /// other known version as behind. It is atomic with respect to <see cref="Publish"/>.
    /// </summary>
    /// <param name="committed">The versions that have the write.</param>
    /// <param name="marked">Whether a version was marked as behind, which must be on disk before the client is told.</param>
    public bool TryAcknowledge(IReadOnlySet<Version> committed, out bool marked)
    {
        lock (_gate)
        {
            marked = false;
            if (!Current.FansOut || Current.Active.Any(route => !committed.Contains(route.Version)))
                return false;
            marked = memory.MarkBehind(committed);
            return true;
        }
    }

    /// <summary>Whether a write at this version alone can be acknowledged without waiting for or marking another.</summary>
    public bool IsOnlyVersionInSync(Version version)
    {
        lock (_gate)
            return Current.Active is [var sole]
                && sole.Version == version
                && _routes.Returning is null
                && memory.AreOthersBehind(version);
    }

    /// <summary>Clears the mark of a version that a migration has brought up to date.</summary>
    public bool CaughtUp(Version version)
    {
        lock (_gate)
        {
            if (!memory.CaughtUp(version))
                return false;
            Swap(Build(_routes));
            return true;
        }
    }

    /// <summary>Forgets a version that never comes back; false while it runs.</summary>
    public bool Forget(Version version)
    {
        lock (_gate)
        {
            if (Current.All.Any(route => route.Version == version))
                return false;
            memory.Forget(version);
            _uses.Remove(version);
            return true;
        }
    }

    /// <summary>
    /// Counts a request as under way at <paramref name="route"/>, unless the version no longer takes new requests.
    /// </summary>
    public bool TryEnter(Route route)
    {
        // Counted first and checked second, so that a draining version without requests under way stays so.
        route.Use.Begin();
        if (Current.IsOpen(route.Version))
            return true;
        route.Use.Undo();
        return false;
    }

    /// <summary>Waits until nothing is in flight at inactive versions, and cuts off what outlasts the grace period.</summary>
    public Task FenceAsync(TimeSpan grace, CancellationToken cancellationToken) =>
        Task.WhenAll(Uses.Where(use => !Current.IsActive(use.Key)).Select(use => use.Value.DrainAsync(grace, cancellationToken)));

    private RouteSnapshot Build(GatewayRoutes routes) =>
        new(
            routes,
            routes.Versions.Select(route =>
                Route.From(
                    route,
                    !routes.IsExclusive && !routes.IsSingle && (route.Behind || memory.BehindSince(route.Version) is not null),
                    Use(route.Version)
                )
            )
        );

    private VersionUse Use(Version version)
    {
        if (!_uses.TryGetValue(version, out VersionUse? use))
            _uses.Add(version, use = new VersionUse(time, _catalog));
        return use;
    }

    private void Swap(RouteSnapshot next)
    {
        RouteSnapshot before = _current;
        Volatile.Write(ref _current, next);
        before.Replace();
    }
}
