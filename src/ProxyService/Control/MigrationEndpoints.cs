using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers;
using VersionManager.ProxyService.Migrations;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/migrations</c>: copying state between versions.</summary>
internal sealed class MigrationEndpoints(MigrationTable table, MigrationRunner migrations, CutoverRunner cutovers) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists state migrations.
        routes.MapGet("/v1/migrations", Ok(Json.MigrationList, WatchAsync));
        // Starts a state migration.
        routes.MapPost("/v1/migrations", Accepted(StartAsync));
        // Cancels the migration and waits for its hook to exit, or aborts a cutover.
        routes.MapDelete("/v1/migrations/{application}", NoContent(CancelAsync));
    }

    private Task<MigrationList> WatchAsync(HttpContext http)
    {
        (long after, TimeSpan wait) = Requests.Watch(http);
        return table.WatchAsync(Requests.Query(http, "application"), after, wait, http.RequestAborted);
    }

    private async Task StartAsync(HttpContext http)
    {
        StartMigrationRequest request = await Requests.ReadAsync(http, Json.StartMigrationRequest);
        await migrations.StartAsync(Requests.Key(request.Application, request.To?.ToString()), request.From, http.RequestAborted);
    }

    private async Task CancelAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        if (!cutovers.TryCancel(application))
            await migrations.CancelAsync(application, http.RequestAborted);
    }
}
