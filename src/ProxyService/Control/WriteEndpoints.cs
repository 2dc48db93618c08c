using VersionManager.Contracts;
using VersionManager.Contracts.Writes;
using VersionManager.ProxyService.Repairs;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/writes</c>: the write journal and repairs.</summary>
internal sealed class WriteEndpoints(RepairRunner repairs) : Endpoints
{
    private const int MaxPage = 1000;
    private const int MaxTimeoutSeconds = 3600;

    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists up to 1000 journalled writes after a sequence number.
        routes.MapGet("/v1/writes/{application}/{version}", Ok(Json.WritePage, ListAsync));
        // Lists what the journal may lack.
        routes.MapGet(
            "/v1/writes/{application}/{version}/gaps",
            Ok(Json.IReadOnlyListJournalGap, http => repairs.Gaps(Requests.Key(http)))
        );
        // Checks a repair and counts its writes.
        routes.MapPost("/v1/writes/{application}/{version}/plan", Ok(Json.RepairResult, http => RepairAsync(http, dryRun: true)));
        // Passes writes to the repair hook for up to 20 s. Repeat it until `remaining` is 0 or `failure` is set.
        routes.MapPost(
            "/v1/writes/{application}/{version}/repairs",
            Ok(Json.RepairResult, http => RepairAsync(http, dryRun: false))
        );
    }

    private Task<WritePage> ListAsync(HttpContext http)
    {
        int count = (int)Math.Clamp(Requests.Number(http, "count") ?? MaxPage, 1, MaxPage);
        return repairs.ListAsync(Requests.Key(http), Requests.Number(http, "after") ?? 0, count, http.RequestAborted);
    }

    private async Task<RepairResult> RepairAsync(HttpContext http, bool dryRun)
    {
        ReleaseKey key = Requests.Key(http);
        RepairRequest request = await Requests.ReadAsync(http, Json.RepairRequest);
        if (request.TimeoutSeconds is < 1 or > MaxTimeoutSeconds)
            throw Requests.Invalid($"timeoutSeconds: write a number from 1 to {MaxTimeoutSeconds}.");
        if (request.Command is [] or ["", ..] || request.Command?.Any(word => word?.Contains('\0') != false) == true)
            throw Requests.Invalid("command: write a program and its arguments, without null characters.");
        return await repairs.RunAsync(key, request, dryRun, http.RequestAborted);
    }
}
