using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Rollouts;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/deployments</c>: what deployment files have added.</summary>
internal sealed class DeploymentEndpoints(DeploymentKeeper keeper, WorkerSwitch workers) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Returns the deployment record, and digests of the secrets.
        routes.MapGet(
            "/v1/deployments/{application}",
            Ok(Json.DeploymentInfo, http => keeper.Describe(Requests.Application(http), Requests.Query(http, "salt") ?? ""))
        );
        // Stores the record, and saves or discards the checkpoint.
        routes.MapPut("/v1/deployments/{application}", NoContent(SaveAsync));
        // Returns the file's settings and the gateway to the checkpoint.
        routes.MapPost("/v1/deployments/{application}/restore", NoContent(RestoreAsync));
        // Allows or forbids the application's worker on this node.
        routes.MapPut("/v1/deployments/{application}/worker", NoContent(PlaceWorkerAsync));
    }

    private async Task SaveAsync(HttpContext http) =>
        await keeper.SaveAsync(
            Requests.Application(http),
            await Requests.ReadAsync(http, Json.SetDeploymentRequest),
            http.RequestAborted
        );

    private async Task PlaceWorkerAsync(HttpContext http) =>
        await workers.PlaceAsync(
            Requests.Application(http),
            (await Requests.ReadAsync(http, Json.SetWorkerRequest)).RunsWorker,
            http.RequestAborted
        );

    private Task RestoreAsync(HttpContext http) => keeper.RestoreAsync(Requests.Application(http), http.RequestAborted);
}
