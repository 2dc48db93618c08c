using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>How the old version responds on some nodes.</summary>
internal sealed class RouteBaseline(IReadOnlyCollection<RolloutSample> samples)
{
    private const double RepeatedShare = 0.25;
    private const int MinimumSuccesses = 10;

    private readonly Dictionary<string, bool> _unique = [];

    /// <summary>Since its gateways started.</summary>
    public RouteTable Total => field ??= Read(routes => routes.Total);

    /// <summary>Since shortly before the rollout.</summary>
    public RouteTable Recent => field ??= Read(routes => routes.Recent);

    /// <summary>Since the new version has had requests.</summary>
    public RouteTable Current => field ??= Read(routes => routes.Current);

    /// <summary>Whether server errors in these responses would be the release's fault. Where clients rarely repeat a URL, the
    /// route alone has to show that.</summary>
    public bool ShouldWork(RouteCount row) =>
        row.Kind == UrlKind.Unknown ? HasUniqueUrls(row.Route) : row.Kind != UrlKind.Failing;

    /// <summary>Whether a route works, mostly for URLs that the gateway has not seen before.</summary>
    public bool HasUniqueUrls(string route)
    {
        if (!_unique.TryGetValue(route, out bool isUnique))
            _unique[route] = isUnique =
                RouteTable.SuccessesOf(Total[route]) is >= MinimumSuccesses and long all
                && RouteTable.SuccessesOf(Total[route].Where(row => row.Kind == UrlKind.Known)) < RepeatedShare * all;
        return isUnique;
    }

    private RouteTable Read(Func<RouteSample, IEnumerable<RouteCount>> period) =>
        RouteTable.Of(samples.Select(sample => sample.Old), period);
}
