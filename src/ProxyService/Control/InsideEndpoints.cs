using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Control;

/// <summary>A look inside: what a version's application writes, and commands in its guest.</summary>
internal sealed class InsideEndpoints(
    IGuestHost guests,
    HookRunner runner,
    ShadowTable shadows,
    SettingStore settings,
    VersionTable versions
) : Endpoints
{
    private const int LongestCommand = 86_400,
        Killed = 137;

    public override void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/v1/guests/{application}/{version}/log", LogAsync);
        routes.MapPost("/v1/guests/{application}/{version}/commands", RunAsync);
    }

    private async Task LogAsync(HttpContext http)
    {
        ReleaseKey key = Requests.Key(http);
        long? lines = null;
        if (Requests.Query(http, "tail") is { } tail)
            lines = long.TryParse(tail, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? number
                : throw Requests.Invalid($"tail: '{tail}' is no number of lines.");
        string path = guests.LogPath(shadows.GuestOf(key));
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

    private async Task RunAsync(HttpContext http)
    {
        ReleaseKey key = Requests.Key(http);
        GuestCommandLine line = await Requests.ReadAsync(http, Json.GuestCommandLine);
        if (line.Command is not [{ Length: > 0 }, ..])
            throw Requests.Invalid("command: there is no program.", "Write a list of the program and its arguments.");
        if (line.TimeoutSeconds is not (>= 1 and <= LongestCommand))
            throw Requests.Invalid($"timeoutSeconds: write a number from 1 to {LongestCommand}.");
        ReleaseKey inside = shadows.GuestOf(key);
        if (guests.All.Concat(guests.Shadows).Of(inside) is not { State: GuestState.Running })
            throw GuestEndpoints.NoGuest(key);
        using var answer = new GuestCommandAnswer(http);
        CommandResult? result = null;
        // A command reaches the application past the network fence, so it ends where clients do.
        await versions.RunWhileAsync(
            view => inside != key || !view.TrafficOf(key.Application).IsFencing(key.Version),
            async token => result = await runner.RunCommandAsync(inside, GuestCommand.Stream(line, answer.WriteAsync), token),
            http.RequestAborted
        );
        await answer.WriteAsync(
            result is null
                ? new GuestCommandOutput
                {
                    Error = $"A cutover is moving the clients of {key}, and has ended this command.\n",
                    ExitStatus = Killed,
                }
                : new GuestCommandOutput
                {
                    // Of an agent of an earlier build, which does not stream.
                    Output = result.Output.Length == 0 ? null : result.Output,
                    ExitStatus = result.ExitCode,
                    TimedOut = result.TimedOut,
                    Warning = inside == key ? WarningIfStale(key) : null,
                }
        );
    }

    private string? WarningIfStale(ReleaseKey key) =>
        versions.View.TrafficOf(key.Application) is { Active: { } active } traffic && traffic.Stale.Contains(key.Version)
            ? $"{key} is stale. It lacks the writes of the active version, {active}, and nothing written to it reaches clients."
            : null;
}
