using VersionManager.ProxyService.Reporting;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/usage</c>: who uses which version.</summary>
internal sealed class UsageEndpoints(UsageReport report) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes) =>
        // Shows who uses each version.
        routes.MapGet(
            "/v1/usage",
            Ok(Json.IReadOnlyListAppUsageInfo, http => report.ReadAsync(Requests.Query(http, "application"), http.RequestAborted))
        );
}
