using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Gateways;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/gateways</c>: requests of gateways, and of operators about gateways (docs/reference/gateway.md).</summary>
internal sealed class GatewayEndpoints(
    GatewayProcesses processes,
    NodeGateways gateways,
    GatewayPolls polls,
    PublishedRoutes published,
    Compensations compensations
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists the gateways and their states.
        routes.MapGet("/v1/gateways", Ok(Json.IReadOnlyListGatewayInfo, ListAsync));
        // Returns the versions that the gateway may use. Gateways poll it on a separate socket.
        routes.MapGet("/v1/gateways/{application}", Ok(Json.GatewayRoutes, WatchAsync));
        // Runs a `compensate` hook, and waits for it to exit.
        routes.MapPost("/v1/gateways/{application}/compensations", Ok(Json.CompensationResult, CompensateAsync));
        // Shows who uses each version through the gateway.
        routes.MapGet("/v1/gateways/{application}/usage", Ok(Json.GatewayUsage, http => AskAsync(http, gateways.UsageAsync)));
        // Lists the writes that only some versions have.
        routes.MapGet(
            "/v1/gateways/{application}/divergences",
            Ok(Json.DivergenceList, http => AskAsync(http, gateways.DivergencesAsync))
        );
    }

    private async Task<IReadOnlyList<GatewayInfo>> ListAsync(HttpContext http)
    {
        var infos = new List<GatewayInfo>();
        foreach (GatewayInfo info in processes.All)
        {
            DivergenceList? divergences = info.Program is null
                ? await gateways.DivergencesAsync(info.Application, http.RequestAborted)
                : null;
            infos.Add(info with { Divergences = divergences?.Total });
        }
        return infos;
    }

    private Task<GatewayRoutes> WatchAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        (long after, TimeSpan wait) = Requests.Watch(http);
        if (http.Features.Get<GatewayPeer>()?.Record is { } gateway)
        {
            processes.Asked(application, after);
            polls.Record(gateway.Process, new GatewayPoll(after, Requests.Query(http, "fenced") == "true"));
        }
        return published.WatchAsync(application, after, wait, http.RequestAborted);
    }

    private async Task<CompensationResult> CompensateAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        CompensationRequest request = await Requests.ReadAsync(http, Json.CompensationRequest);
        if (request is not { Divergence: not null, Version: not null, Method: not null, Target: not null })
            throw Requests.Invalid(
                "The request is incomplete.",
                "Write divergence, version, method and target; docs/reference/gateway.md describes them."
            );
        return await compensations.RunAsync(application, request, http.RequestAborted);
    }

    private static async Task<T> AskAsync<T>(HttpContext http, Func<string, CancellationToken, Task<T?>> ask)
        where T : class
    {
        string application = Requests.Application(http);
        return await ask(application, http.RequestAborted)
            ?? throw new RefusalException(
                ProblemCode.NotFound,
                $"No HTTP gateway of '{application}' can be asked on this node.",
                "GET /v1/gateways lists the gateways, and says why one does not run."
            );
    }
}
