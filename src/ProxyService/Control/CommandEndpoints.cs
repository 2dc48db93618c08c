using System.Text.Json;
using Microsoft.AspNetCore.Http.Features;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Control;

/// <summary>Operators' commands in guests, with text or with bytes.</summary>
internal sealed class CommandEndpoints(
    IGuestHost guests,
    HookRunner runner,
    OneOffGuests oneOffs,
    ReleaseStore store,
    UpgradeTable upgrades,
    ShadowTable shadows,
    SettingStore settings,
    VersionTable versions
) : Endpoints
{
    private const int LongestCommand = 86_400,
        Killed = 137;

    public override void Map(IEndpointRouteBuilder routes)
    {
        // Runs a command, and streams one `GuestCommandOutput` per line. Disconnecting stops the command.
        routes.MapPost("/v1/guests/{application}/{version}/commands", StreamAsync);
        // Runs an attached command, with `Connection: Upgrade` and `Upgrade: vm-command`. `raw=true` turns off the redaction of
        // standard output.
        routes.MapPost("/v1/guests/{application}/{version}/attach", AttachAsync);
    }

    private async Task StreamAsync(HttpContext http)
    {
        ReleaseKey key = Requests.Key(http);
        GuestCommandLine line = Checked(await Requests.ReadAsync(http, Json.GuestCommandLine));
        if (line.Terminal is not null)
            throw Requests.Invalid("terminal: only an attached command can have one.");
        using var answer = new GuestCommandAnswer(http);
        await answer.WriteAsync(await RunAsync(key, GuestCommand.Stream(line, answer.WriteAsync), http.RequestAborted));
    }

    private async Task AttachAsync(HttpContext http)
    {
        ReleaseKey key = Requests.Key(http);
        if (http.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade)
            throw Requests.Invalid($"This path needs 'Connection: Upgrade', 'Upgrade: {CommandFrame.Protocol}' and no body.");
        bool isRaw = Requests.Query(http, "raw") == "true";
        http.Response.Headers.Upgrade = CommandFrame.Protocol;
        Stream client = await upgrade.UpgradeAsync();
        using var relay = new CommandRelay(client, isRaw ? null : NewRedactor(), NewRedactor());
        using var left = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        Task? receiving = null;
        try
        {
            GuestCommand command = GuestCommand.Attach(await ReadCommandAsync(http, client), relay.ServeAsync);
            receiving = ReceiveAsync();
            GuestCommandOutput end = await RunAsync(key, command, left.Token);
            relay.Detach();
            if (!relay.IsComplete && end.ExitStatus != Killed)
                throw new RefusalException(ProblemCode.GuestFailed, $"The connection to the command in {key} was lost.");
            await relay.TrySendAsync(
                new(CommandFrameKind.Exit, JsonSerializer.SerializeToUtf8Bytes(end, Json.GuestCommandOutput))
            );
        }
        catch (OperationCanceledException) when (left.IsCancellationRequested)
        {
            // The client has left.
        }
        catch (Exception error) when (RefusalException.Of(error) is { } refusal)
        {
            relay.Detach();
            await relay.TrySendAsync(
                new(CommandFrameKind.Problem, JsonSerializer.SerializeToUtf8Bytes(refusal.ToProblem(), Json.Problem))
            );
            // The client closes first: sshd ends the whole connection of a client that writes to a closed channel.
            await (receiving ?? ReceiveAsync());
            throw;
        }
        relay.Detach();
        await (receiving ?? Task.CompletedTask);

        StreamRedactor NewRedactor() => new(() => settings.RedactorOf(key.Application));

        async Task ReceiveAsync()
        {
            await relay.ReceiveAsync(left.Token);
            await left.CancelAsync();
        }
    }

    private static async Task<GuestCommandLine> ReadCommandAsync(HttpContext http, Stream client)
    {
        CommandFrame first;
        try
        {
            first = await CommandFrame.ReadAsync(client, http.RequestAborted);
        }
        catch (IOException error)
        {
            throw Requests.Invalid($"The command did not arrive: {error.Message}");
        }
        if (first.Kind != CommandFrameKind.Command)
            throw Requests.Invalid("The first frame must be the command.");
        using var json = new MemoryStream(first.Payload.ToArray());
        GuestCommandLine line = Checked(await Requests.ReadAsync(http, Json.GuestCommandLine, json));
        return line.Input is null ? line : throw Requests.Invalid("input: send it in frames.");
    }

    private static GuestCommandLine Checked(GuestCommandLine line)
    {
        if (line.Command is not [{ Length: > 0 }, ..])
            throw Requests.Invalid("command: there is no program.", "Write a list of the program and its arguments.");
        if (line.TimeoutSeconds is not (>= 1 and <= LongestCommand))
            throw Requests.Invalid($"timeoutSeconds: write a number from 1 to {LongestCommand}.");
        if (
            line.Terminal is { } terminal
            && (terminal.Type is not { Length: > 0 and <= 64 } || terminal.Type.Any(char.IsControl))
        )
            throw Requests.Invalid("terminal.type: write the value of TERM, such as xterm.");
        return line;
    }

    /// <summary>Runs a command, and returns the last part of the response.</summary>
    private async Task<GuestCommandOutput> RunAsync(ReleaseKey key, GuestCommand command, CancellationToken cancellation)
    {
        ReleaseKey inside = shadows.GuestOf(key);
        if (inside == key && IsAtRest(key))
            return await RunOneOffAsync(key, command, cancellation);
        if (guests.All.Concat(guests.Shadows).Of(inside) is not { State: GuestState.Running })
            throw NoGuest(key);
        CommandResult? result = null;
        // A command reaches the application past the network fence, so it ends where clients do.
        await versions.RunWhileAsync(
            view => inside != key || !view.TrafficOf(key.Application).IsFencing(key.Version),
            async token => result = await runner.RunCommandAsync(inside, command, token),
            cancellation
        );
        return result is null
            ? new GuestCommandOutput
            {
                Error = $"A cutover is moving the clients of {key}, and has stopped this command.\n",
                ExitStatus = Killed,
            }
            : new GuestCommandOutput
            {
                ExitStatus = result.ExitCode,
                TimedOut = result.TimedOut,
                Warning = inside == key ? WarningIfStale(key) : null,
            };
    }

    private RefusalException NoGuest(ReleaseKey key)
    {
        RefusalException usual = GuestEndpoints.NoGuest(key);
        return versions.IsWithdrawn(key)
            ? new(
                usual.Code,
                usual.Title,
                "A rollback has deleted its release. Send that again with Publish-AppVersion -NoStart."
            )
            : usual;
    }

    // Whether the version is stored, and is neither running nor about to start or stop.
    private bool IsAtRest(ReleaseKey key)
    {
        VersionView view = versions.View;
        return store.Find(key) is not null
            && !guests.HasLiveGuest(key)
            && !view.Running.Contains(key)
            && !view.StateOf(key).IsBeingStopped
            && view.TrafficOf(key.Application).Handover is null
            && upgrades.Find(key)?.Info.State is not (UpgradeState.Pending or UpgradeState.Running);
    }

    private async Task<GuestCommandOutput> RunOneOffAsync(ReleaseKey key, GuestCommand command, CancellationToken cancellation)
    {
        CommandResult? result = null;
        // A handover moves state folders, and gives them to a service of the host.
        await versions.RunWhileAsync(
            view => view.TrafficOf(key.Application).Handover is null,
            async token => result = await oneOffs.RunCommandAsync(key, upgrades.Find(key)?.Isolation, command, token),
            cancellation
        );
        if (result is null)
            return new GuestCommandOutput
            {
                Error = $"{key} is being started, migrated or removed, which has stopped this command.\n",
                ExitStatus = Killed,
            };
        return new GuestCommandOutput
        {
            ExitStatus = result.ExitCode,
            TimedOut = result.TimedOut,
            Warning = $"{key} is not running, so the command ran in a one-off guest. {WarningIfStale(key)}".TrimEnd(),
        };
    }

    private string? WarningIfStale(ReleaseKey key) =>
        versions.View.TrafficOf(key.Application) is { Active: { } active } traffic && traffic.Stale.Contains(key.Version)
            ? $"{key} is stale. It lacks the writes of the active version, {active}, and nothing written to it reaches clients."
            : null;
}
