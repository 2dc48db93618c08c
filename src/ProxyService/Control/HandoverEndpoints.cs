using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Handovers;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/handovers</c>: imports, restarts and exports.</summary>
internal sealed class HandoverEndpoints(
    HandoverTable table,
    HandoverPlanner planner,
    HandoverRunner runner,
    ServiceCommands service
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists each application's last import, restart or export.
        routes.MapGet("/v1/handovers", Ok(Json.IReadOnlyListHandoverInfo, List));
        // Checks a handover without changing anything. An import's plan can contain the service's secrets.
        routes.MapPost("/v1/handovers/{application}/plan", Ok(Json.HostPlan, PlanAsync));
        // Starts a planned handover for a release on the node. Its script and commands run as root on the host.
        routes.MapPost("/v1/handovers/{application}", StartAsync);
        // Lets an application that its unit has stopped run again, and responds once it accepts clients.
        routes.MapPost("/v1/units/{application}/start", NoContent(StartUnitAsync));
        // Stops an application's guests until its unit starts or the host reboots.
        routes.MapPost("/v1/units/{application}/stop", NoContent(StopUnitAsync));
        // Runs the recipe's reload in the active version.
        routes.MapPost("/v1/units/{application}/reload", NoContent(ReloadUnitAsync));
    }

    private IReadOnlyList<HandoverInfo> List(HttpContext http) => [.. table.All.Select(record => record.Info)];

    private async Task<HostPlan> PlanAsync(HttpContext http) =>
        await planner.PlanAsync(
            Requests.Application(http),
            await Requests.ReadAsync(http, Json.HandoverRequest),
            http.RequestAborted
        );

    private Task StartUnitAsync(HttpContext http) => service.StartAsync(Requests.Application(http), http.RequestAborted);

    private Task StopUnitAsync(HttpContext http) => service.StopAsync(Requests.Application(http), http.RequestAborted);

    private Task ReloadUnitAsync(HttpContext http) => service.ReloadAsync(Requests.Application(http), http.RequestAborted);

    private async Task StartAsync(HttpContext http)
    {
        HandoverRequest request = await Requests.ReadAsync(http, Json.HandoverRequest);
        HandoverInfo started = await runner.StartAsync(Requests.Application(http), request, http.RequestAborted);
        await Answers.WriteAsync(http, started, Json.HandoverInfo, StatusCodes.Status202Accepted);
    }
}
