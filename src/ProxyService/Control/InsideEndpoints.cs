using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;

namespace VersionManager.ProxyService.Control;

/// <summary>A look inside: what a version's application writes.</summary>
internal sealed class InsideEndpoints(IGuestHost guests, ShadowTable shadows, SettingStore settings) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes) =>
        // Returns the application's output as text, or its last `tail` lines. `follow=true` streams new lines.
        routes.MapGet("/v1/guests/{application}/{version}/log", LogAsync);

    private async Task LogAsync(HttpContext http)
    {
        string name = (string)http.Request.RouteValues["application"]!;
        ReleaseKey key = Requests.Key(PoolerName.ApplicationOf(name), (string?)http.Request.RouteValues["version"]);
        long? lines = null;
        if (Requests.Query(http, "tail") is { } tail)
            lines = long.TryParse(tail, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? number
                : throw Requests.Invalid($"tail: '{tail}' is not a number of lines.");
        string path = guests.LogPath(PoolerName.IsPooler(name) ? key with { Application = name } : shadows.GuestOf(key));
        if (!File.Exists(path))
            throw new RefusalException(
                ProblemCode.NotFound,
                $"There is no log of {key} on this node: it never had a guest here.",
                "Get-AppVersion (GET /v1/versions) lists the versions."
            );
        settings.RequireIntact();
        http.Response.ContentType = "text/plain; charset=utf-8";
        // The client learns at once that there is a log, which may be silent for long.
        await http.Response.StartAsync(http.RequestAborted);
        var redactor = new StreamRedactor(() => settings.RedactorOf(key.Application));
        await new LogReader(path, TimeProvider.System, piece => redactor.Redact(piece, isFinal: false)).CopyAsync(
            http.Response.Body,
            lines,
            Requests.Query(http, "follow") == "true",
            http.RequestAborted
        );
        await http.Response.Body.WriteAsync(redactor.Redact([], isFinal: true), http.RequestAborted);
    }
}
