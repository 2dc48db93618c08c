using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Writes;
using VersionManager.ProxyService.Repairs;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/writes</c>: the write journal and repairs.</summary>
internal sealed class WriteEndpoints(RepairRunner repairs)
{
    private const int MaxPage = 1000;
    private const int MaxTimeoutSeconds = 3600;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/v1/writes/{application}/{version}", ListAsync);
        routes.MapGet(
            "/v1/writes/{application}/{version}/gaps",
            http => Answers.WriteAsync(http, repairs.Gaps(Requests.Key(http)), ContractsJson.Default.IReadOnlyListJournalGap)
        );
        routes.MapPost("/v1/writes/{application}/{version}/plan", http => RepairAsync(http, dryRun: true));
        routes.MapPost("/v1/writes/{application}/{version}/repairs", http => RepairAsync(http, dryRun: false));
    }

    private async Task ListAsync(HttpContext http)
    {
        int count = (int)Math.Clamp(Number(http, "count") ?? MaxPage, 1, MaxPage);
        WritePage page = await repairs.ListAsync(Requests.Key(http), Number(http, "after") ?? 0, count, http.RequestAborted);
        await Answers.WriteAsync(http, page, ContractsJson.Default.WritePage);
    }

    private async Task RepairAsync(HttpContext http, bool dryRun)
    {
        ReleaseKey key = Requests.Key(http);
        RepairRequest request = await Requests.ReadAsync(http, ContractsJson.Default.RepairRequest);
        if (request.TimeoutSeconds is < 1 or > MaxTimeoutSeconds)
            throw Requests.Invalid($"timeoutSeconds: write a number from 1 to {MaxTimeoutSeconds}.");
        if (request.Command is [] or ["", ..] || request.Command?.Any(word => word?.Contains('\0') != false) == true)
            throw Requests.Invalid("command: write a program and its arguments, without null characters.");
        await Answers.WriteAsync(
            http,
            await repairs.RunAsync(key, request, dryRun, http.RequestAborted),
            ContractsJson.Default.RepairResult
        );
    }

    private static long? Number(HttpContext http, string name) =>
        Requests.Query(http, name) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number
        : throw Requests.Invalid($"{name}: '{text}' is not a whole number.");
}
