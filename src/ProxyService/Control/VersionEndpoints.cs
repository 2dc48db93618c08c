using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Reporting;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/versions</c>: this node's versions, stops and rollbacks.</summary>
internal sealed class VersionEndpoints(
    VersionReport report,
    VersionDivergences divergences,
    ReleaseStore store,
    TombstoneAdmission tombstones,
    VersionRollback rollback,
    StopRunner stops,
    VersionPruner pruner,
    VersionDrain drain
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists the versions that the node knows.
        routes.MapGet("/v1/versions", Ok(Json.IReadOnlyListAppVersionInfo, ListAsync));
        // Returns to an older running version. Start a kept one first, with `POST /v1/guests`.
        routes.MapPost("/v1/versions/{application}/rollback", Ok(Json.RollBackResult, RollBackAsync));
        // Drains a version and stops its guest.
        routes.MapPost("/v1/versions/{application}/{version}/stop", Accepted(StopAsync));
        // Deletes a stopped older version's release and log, but not its state folders or tombstone. Safe to repeat.
        routes.MapPost("/v1/versions/{application}/{version}/prune", NoContent(PruneAsync));
        // Resets client connections, except for the default version, to which they would reconnect.
        routes.MapDelete("/v1/versions/{application}/{version}/clients", NoContent(DisconnectAsync));
    }

    private Task<IReadOnlyList<AppVersionInfo>> ListAsync(HttpContext http) =>
        divergences.AddAsync(report.All(), http.RequestAborted);

    private async Task<RollBackResult> RollBackAsync(HttpContext http)
    {
        RollBackRequest request = await Requests.ReadAsync(http, Json.RollBackRequest);
        ReleaseKey key = Requests.Key((string?)http.Request.RouteValues["application"], request.Version?.ToString());
        await tombstones.AdmitAsync(key, request, http.RequestAborted);
        RollBackResult result = await rollback.RunAsync(key, request);
        AppVersionInfo? to = report
            .All()
            .FirstOrDefault(known => known.Application == key.Application && known.Version == result.To);
        return result with { PendingSettings = to?.PendingSettings };
    }

    private async Task StopAsync(HttpContext http)
    {
        StopVersionRequest request = await Requests.ReadAsync(http, Json.StopVersionRequest);
        ReleaseKey key = Requests.Key(http);
        await tombstones.AdmitAsync(key, request, http.RequestAborted);
        await stops.StopAsync(key, request);
    }

    private Task PruneAsync(HttpContext http) => pruner.RunAsync(Requests.Key(http), http.RequestAborted);

    private async Task DisconnectAsync(HttpContext http)
    {
        ReleaseKey key = store.Require(Requests.Key(http)).Key;
        if (!await drain.TryFenceAsync(key, http.RequestAborted))
            throw new RefusalException(
                ProblemCode.VersionInUse,
                $"{key} is the default version, so its clients would reconnect to it.",
                "Complete the upgrade to a newer version first."
            );
    }
}
