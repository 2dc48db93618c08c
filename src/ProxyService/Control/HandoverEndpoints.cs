using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Handovers;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/handovers</c>: imports, restarts and exports.</summary>
internal sealed class HandoverEndpoints(HandoverTable table, HandoverPlanner planner, HandoverRunner runner) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists each application's last import, restart or export.
        routes.MapGet("/v1/handovers", Ok(Json.IReadOnlyListHandoverInfo, List));
        // Checks a handover without changing anything. An import's plan can contain the service's secrets.
        routes.MapPost("/v1/handovers/{application}/plan", Ok(Json.HostPlan, PlanAsync));
        // Starts a planned handover for a release on the node. Its script and commands run as root on the host.
        routes.MapPost("/v1/handovers/{application}", StartAsync);
    }

    private IReadOnlyList<HandoverInfo> List(HttpContext http) => [.. table.All.Select(record => record.Info)];

    private async Task<HostPlan> PlanAsync(HttpContext http) =>
        await planner.PlanAsync(
            Requests.Application(http),
            await Requests.ReadAsync(http, Json.HandoverRequest),
            http.RequestAborted
        );

    private async Task StartAsync(HttpContext http)
    {
        HandoverRequest request = await Requests.ReadAsync(http, Json.HandoverRequest);
        HandoverInfo started = await runner.StartAsync(Requests.Application(http), request, http.RequestAborted);
        await Answers.WriteAsync(http, started, Json.HandoverInfo, StatusCodes.Status202Accepted);
    }
}
