using VersionManager.ProxyService.Coordination;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/coordinator</c>: tests the node's connections to etcd.</summary>
internal sealed class CoordinatorEndpoints(ICoordinationStore? store = null) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes) =>
        // Tests each etcd endpoint; empty without a coordinator.
        routes.MapGet(
            "/v1/coordinator",
            Ok(Json.IReadOnlyListCoordinatorProbe, async http => store is null ? [] : await store.ProbeAsync(http.RequestAborted))
        );
}
