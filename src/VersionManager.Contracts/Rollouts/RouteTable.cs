using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>A version's responses on some nodes in one period, by route.</summary>
internal sealed class RouteTable
{
    private readonly ILookup<string, RouteCount> _routes;

    public RouteTable(IEnumerable<RouteCount> rows)
    {
        All = [.. rows];
        _routes = All.ToLookup(row => row.Route, StringComparer.Ordinal);
        Clients = All.Where(row => row.IsFromClients).Sum(row => row.Count);
        Successes = SuccessesOf(All);
    }

    public IReadOnlyList<RouteCount> All { get; }

    public IEnumerable<string> Routes => _routes.Select(route => route.Key);

    /// <summary>The requests that are <see cref="RouteCount.IsFromClients"/>.</summary>
    public long Clients { get; }

    /// <summary>Those of them with a status below 400.</summary>
    public long Successes { get; }

    public IEnumerable<RouteCount> this[string route] => _routes[route];

    public static RouteTable Of(IEnumerable<VersionSample?> versions, Func<RouteSample, IEnumerable<RouteCount>> period) =>
        new(versions.Select(version => version?.Routes).OfType<RouteSample>().SelectMany(period));

    public static long SuccessesOf(IEnumerable<RouteCount> rows) =>
        rows.Where(row => row is { IsFromClients: true, Class: < 4 }).Sum(row => row.Count);

    /// <summary>The responses of a class among some responses.</summary>
    public static Proportion ShareOf(IEnumerable<RouteCount> rows, int statusClass)
    {
        (long hits, long trials) = (0, 0);
        foreach (RouteCount row in rows)
            (hits, trials) = (hits + (row.Class == statusClass ? row.Count : 0), trials + row.Count);
        return new(hits, trials);
    }

    /// <summary>A route's successes among those of all routes. A client's bad requests cannot lower it.</summary>
    public Proportion SuccessShareOf(string route) => new(SuccessesOf(this[route]), Successes);
}
