using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Writes a traffic plan as a gateway's routes, without their sequence number.</summary>
internal static class GatewayRouteBuilder
{
    public static GatewayRoutes Build(NodeTraffic traffic, string application)
    {
        TrafficPlan plan = traffic.PlanOf(application);
        GatewayRoute[] routes =
        [
            .. from version in plan.Versions
            let key = new ReleaseKey(application, version.Version)
            where traffic.IsRouted(key)
            let manifest = traffic.ManifestOf(key)
            select new GatewayRoute(
                version.Version,
                traffic.GuestOf(key)!.PrivateAddress,
                // A gateway that ignores the canary must not send it everybody's requests.
                Draining: version.Share <= Share.None || (version.Share == Share.Canary && plan.FinishesRequests),
                manifest.Gateway!,
                manifest.Predecessor,
                version.IsBehind
            ),
        ];
        // The HTTP gateway needs withheld versions for their translators. A program might fall back to them, so it sees none.
        if (!plan.FinishesRequests && routes.Any(route => route.Gateway.Program is not null))
            routes = [.. routes.Where(route => plan.Of(route.Version)!.Share != Share.Withheld)];
        return new GatewayRoutes(0, routes, plan.Returning.Count > 0 ? plan.Returning : null)
        {
            Canary = plan.Versions.FirstOrDefault(version => version.Share is Share.Canary or Share.Writes) switch
            {
                null => null,
                { Share: Share.Writes } migrating => new CanaryRoute(migrating.Version, new CanaryRule()),
                _ => plan.Canary,
            },
            Provisional = plan.Provisional,
            IsExclusive = plan.IsExclusive,
            IsSingle = plan.FinishesRequests,
            IsPaused = plan.IsPaused,
            FenceMilliseconds = (long?)plan.Grace?.TotalMilliseconds,
        };
    }
}
