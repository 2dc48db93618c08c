using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Rollouts;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/migrations</c>: copying state between versions.</summary>
internal sealed class MigrationEndpoints(
    MigrationTable table,
    MigrationRunner migrations,
    CutoverRunner cutovers,
    SchemaMigrationTable schemaTable,
    SchemaMigrationRunner schemaRunner
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists state migrations.
        routes.MapGet("/v1/migrations", Ok(Json.MigrationList, WatchAsync));
        // Starts a state migration.
        routes.MapPost("/v1/migrations", Accepted(StartAsync));
        // Cancels the migration and waits for its hook to exit, or aborts a cutover.
        routes.MapDelete("/v1/migrations/{application}", NoContent(CancelAsync));
        // Stores the assignment or the result of a rollout's schema migration.
        routes.MapPut("/v1/migrations/{application}/schema", NoContent(RecordSchemaAsync));
        // Starts the schema migration that is assigned to this node, at most once. The rollout's status has the result.
        routes.MapPost("/v1/migrations/{application}/schema", Accepted(StartSchemaAsync));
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

    private async Task RecordSchemaAsync(HttpContext http)
    {
        SchemaMigration migration = await Requests.ReadAsync(http, Json.SchemaMigration);
        if (
            migration
            is not { Rollout.Length: 16, Version: not null, Release.Length: 64, Node.Length: <= 256, Address.Length: <= 15 }
        )
            throw Requests.Invalid("The migration is invalid.", "Give the rollout's id, version and release, and a member.");
        if (
            migration.State
            is not (SchemaMigrationState.Assigned or SchemaMigrationState.Failed or SchemaMigrationState.Succeeded)
        )
            throw Requests.Invalid("state: write Assigned, Failed or Succeeded.");
        schemaTable.Advance(new StoredSchemaMigration(Requests.Application(http), migration with { Reason = null }));
    }

    private async Task StartSchemaAsync(HttpContext http)
    {
        SchemaMigration migration = await Requests.ReadAsync(http, Json.SchemaMigration);
        schemaRunner.Request(Requests.Application(http), migration.Rollout);
    }

    private async Task CancelAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        if (!cutovers.TryCancel(application) && !await schemaRunner.TryCancelAsync(application, http.RequestAborted))
            await migrations.CancelAsync(application, http.RequestAborted);
    }
}
