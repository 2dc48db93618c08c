using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Health;

namespace VersionManager.ProxyService.Control;

/// <summary>The health of applications, and the samples for the gates of rollouts.</summary>
internal sealed class HealthEndpoints(HealthReport report, RolloutSampler sampler) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Shows the health of versions; `history=true` adds earlier readings.
        routes.MapGet("/v1/app-health", Ok(Json.IReadOnlyListAppHealthInfo, ListAsync));
        // Returns this step's measurements for the gates.
        routes.MapGet("/v1/rollouts/{application}/sample", Ok(Json.RolloutSample, SampleAsync));
    }

    private Task<IReadOnlyList<AppHealthInfo>> ListAsync(HttpContext http) =>
        bool.TryParse(Requests.Query(http, "history") ?? "false", out bool history)
            ? report.ReadAsync(Requests.Query(http, "application"), history, http.RequestAborted)
            : throw Requests.Invalid("'history' must be true or false.");

    private async Task<RolloutSample> SampleAsync(HttpContext http) =>
        (await sampler.ReadAsync(Requests.Application(http), http.RequestAborted)).OfStep();
}
