using VersionManager.Contracts.Control;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Shadows;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/shadows</c>: lists, renews and removes shadows.</summary>
internal sealed class ShadowEndpoints(ShadowTable table, ShadowRunner runner) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists the shadow of each application.
        routes.MapGet("/v1/shadows", Ok(Json.IReadOnlyListShadowInfo, _ => [.. table.All.Select(shadow => shadow.Info)]));
        // Renews the shadow's lease for 30 s, and allows its next phase.
        routes.MapPut("/v1/shadows/{application}/lease", NoContent(RenewAsync));
        // Removes the shadow; `force=true` abandons a failing cleanup.
        routes.MapDelete("/v1/shadows/{application}", Accepted(Remove));
    }

    private async Task RenewAsync(HttpContext http) =>
        runner.Renew(Requests.Application(http), await Requests.ReadAsync(http, Json.ShadowLease));

    private void Remove(HttpContext http)
    {
        string application = Requests.Application(http);
        if (table.Find(application) is not { } shadow || (Requests.Query(http, "id") ?? shadow.Info.Id) != shadow.Info.Id)
            throw new RefusalException(
                ProblemCode.ShadowNotFound,
                $"'{application}' has no such shadow on this node.",
                "Get-AppShadow lists them."
            );
        runner.Remove(shadow, force: Requests.Query(http, "force") == "true");
    }
}
