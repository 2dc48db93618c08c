using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>How the old version responds on some nodes.</summary>
internal sealed class RouteBaseline(IReadOnlyCollection<RolloutSample> samples)
{
    private const double RepeatedShare = 0.25;
    private const int MinimumSuccesses = 10;

    private bool? _hasUniqueUrls;

    /// <summary>Since its gateways started.</summary>
    public RouteTable Total => field ??= Read(routes => routes.Total);

    /// <summary>Since shortly before the rollout.</summary>
    public RouteTable Recent => field ??= Read(routes => routes.Recent);

    /// <summary>Since the new version has had requests.</summary>
    public RouteTable Current => field ??= Read(routes => routes.Current);

    /// <summary>Whether clients rarely repeat a URL, so that only its route can show whether a request should work.</summary>
    private bool HasUniqueUrls =>
        _hasUniqueUrls ??=
            Total.Successes >= MinimumSuccesses
            && RouteTable.SuccessesOf(Total.All.Where(row => row.Kind == UrlKind.Known)) < RepeatedShare * Total.Successes;

    /// <summary>Whether server errors in these responses would be the release's fault.</summary>
    public bool ShouldWork(RouteCount row) =>
        row.Kind switch
        {
            UrlKind.Known => true,
            UrlKind.Failing => false,
            _ => (row.Kind == UrlKind.HealthCheck || HasUniqueUrls)
                && Total[row.Route].Any(old => old.Kind == row.Kind && old.Class < 4),
        };

    private RouteTable Read(Func<RouteSample, IEnumerable<RouteCount>> period) =>
        RouteTable.Of(samples.Select(sample => sample.Old), period);
}
