using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Handovers;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/handovers</c>: imports, restarts and exports.</summary>
internal sealed class HandoverEndpoints(HandoverTable table, HandoverPlanner planner, HandoverRunner runner) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/v1/handovers", Ok(Json.IReadOnlyListHandoverInfo, List));
        routes.MapPost("/v1/handovers/{application}/plan", Ok(Json.HostPlan, PlanAsync));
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
