using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/folders</c>: where applications' data is, and the host paths that are granted to them.</summary>
internal sealed class FolderEndpoints(
    FolderGrants grants,
    FolderReport report,
    VersionTable versions,
    TrafficReconciler reconciler
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists state folders with their sizes, and granted host paths.
        routes.MapGet("/v1/folders", Ok(Json.IReadOnlyListFolderInfo, http => report.All(Requests.Query(http, "application"))));
        // Grants a host path.
        routes.MapPost("/v1/folders/{application}", NoContent(GrantAsync));
        // Revokes the grant of a host path.
        routes.MapPost("/v1/folders/{application}/revoke", NoContent(RevokeAsync));
    }

    private async Task GrantAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        FolderGrant grant = await Requests.ReadAsync(http, Json.FolderGrant);
        grants.Grant(application, grant);
        if (grant.Kind == FolderKind.Socket)
            await reconciler.WaitForRoutesAsync(http.RequestAborted);
    }

    private async Task RevokeAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        FolderGrant grant = await Requests.ReadAsync(http, Json.FolderGrant);
        if (!grants.Has(application, grant))
            throw new RefusalException(
                ProblemCode.NotFound,
                $"'{application}' has no such grant on this node.",
                "Get-AppFolder lists the grants. Stop-AppVersion -RemoveState deletes the state that the daemon created."
            );
        // Its next guest would start empty.
        if (grant.Version is { } version && versions.View.StateOf(new ReleaseKey(application, version)).ShallRun)
            throw new RefusalException(ProblemCode.VersionInUse, $"{application} {version} is deployed.", "Stop it first.");
        grants.Revoke(application, grant);
    }
}
