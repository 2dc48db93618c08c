using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Protocol;
using VersionManager.Guests.Registry;

namespace VersionManager.Guests.Api;

/// <summary>Guests call a separate API at <c>169.254.77.1:7078</c>, with bodies of up to 1 MiB. A guest is identified by its
/// private address, which it cannot forge: the node's end of its link sets it. Other callers get 403.</summary>
public static class GuestApi
{
    // In bytes. Agents send parts of a command's output.
    private const int MaximalBody = 1024 * 1024;

    private const int MaximalReason = 300;

    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(60);

    /// <summary>Maps <c>/v1/guest/*</c> and <c>/v1/ports/*</c> for guests.</summary>
    /// <param name="routes">Of a listener of its own, never the control API's.</param>
    /// <param name="guests">The node's guests.</param>
    /// <param name="ports">Registers the ports that guests ask for.</param>
    public static void MapGuestApi(this IEndpointRouteBuilder routes, GuestManager guests, IPortRegistrar ports)
    {
        // Returns the start command, user and environment.
        routes.MapGet(
            "/v1/guest/spec",
            For(guests, (http, guest) => WriteAsync(http, SpecOf(guest), AgentJson.Default.AgentSpec))
        );
        // Reports the boot stage, and waits up to 60 s for the next command.
        routes.MapGet("/v1/guest/command", For(guests, (http, guest) => NextAsync(http, guests, guest)));
        // Reports a command's result; 410 if the daemon no longer waits for it.
        routes.MapPost("/v1/guest/command/{id:long}", For(guests, CompleteAsync));
        // Reports a command's progress.
        routes.MapPost("/v1/guest/command/{id:long}/progress", For(guests, AdvanceAsync));
        // Sends part of a command's output.
        routes.MapPost("/v1/guest/command/{id:long}/output", For(guests, PassAsync));
        // Opens the connection of an attached command.
        routes.MapPost("/v1/guest/command/{id:long}/attach", For(guests, AttachAsync));
        // Reports why the guest is exiting.
        routes.MapPost("/v1/guest/ended", For(guests, EndAsync));
        // Reports a crash of the worker.
        routes.MapPost("/v1/guest/worker-crashed", For(guests, (http, guest) => WorkerCrashedAsync(http, guests, guest)));
        // Registers a port for the guest's application.
        routes.MapPost("/v1/ports/{protocol}/{port}", For(guests, (http, guest) => PortAsync(http, guest, ports.RegisterAsync)));
        // Unregisters a port of the guest's application.
        routes.MapDelete(
            "/v1/ports/{protocol}/{port}",
            For(guests, (http, guest) => PortAsync(http, guest, ports.UnregisterAsync))
        );
    }

    private static RequestDelegate For(GuestManager guests, Func<HttpContext, Guest, Task> handle) =>
        async http =>
        {
            http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaximalBody;
            if (http.Connection.RemoteIpAddress is { } address && guests.FindByAddress(address.MapToIPv4()) is { } guest)
                await handle(http, guest);
            else
                await RefuseAsync(
                    http,
                    new Problem(
                        ProblemCode.GuestNotFound,
                        "Only guests of this node may ask this.",
                        null,
                        StatusCodes.Status403Forbidden
                    )
                );
        };

    private static AgentSpec SpecOf(Guest guest) =>
        new()
        {
            Application = guest.Spec.Manifest.Application,
            Version = guest.Version,
            HostName = Environment.MachineName,
            Path = guest.Spec.Manifest.Path,
            WorkingFolder = guest.Spec.Manifest.WorkingFolder,
            // Anywhere else on the host's root, a typing error would start the application in an empty folder in memory.
            CreatesWorkingFolder =
                guest.Spec.Manifest is { WorkingFolder: { } folder } manifest
                && !HostFolders.PlacedPaths(guest).Any(placed => ReleaseRules.Covers(placed, folder))
                && (
                    manifest.Root is not null
                    || manifest.State.Any(state => folder.StartsWith(state + "/", StringComparison.Ordinal))
                ),
            Start = guest.Spec.Manifest.Start,
            Worker = guest.Spec.Manifest.Worker,
            IsWorkerOnly = guest.Spec.Manifest.IsWorkerOnly(),
            User = guest.Spec.Manifest.UserName(),
            Environment = GuestLayout.Environment(guest),
            ObservedMilliseconds = (int)guest.Folders.Options.ObservedStart.TotalMilliseconds,
            OpenFiles = guest.Folders.Options.OpenFiles,
            Locks = HostFolders.PlacedPaths(guest) is [_, ..] locks ? locks : null,
            StopSignal = guest.Spec.Manifest.StopSignal is { } signal ? LinuxSignal.Parse(signal) : null,
            StopHook = guest.Spec.Manifest.Hooks.Stop,
            Umask = guest.Spec.Confinement?.Umask,
            Groups = guest.Spec.Confinement?.Groups,
            UsesHostListeners = guest.Spec.UsesHostListeners,
        };

    private static async Task NextAsync(HttpContext http, GuestManager guests, Guest guest)
    {
        if (
            !Enum.TryParse(http.Request.Query["stage"], out GuestStage stage)
            || !long.TryParse(http.Request.Query["after"], NumberStyles.None, CultureInfo.InvariantCulture, out long after)
            || !double.TryParse(
                http.Request.Query["wait"],
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out double wait
            )
        )
        {
            await RefuseAsync(http, Invalid("'stage', 'after' and 'wait' are needed."));
            return;
        }
        guests.Report(guest, stage);
        // Every agent always has a request open here: a daemon that stops does not wait for them.
        CancellationToken stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var late = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        late.CancelAfter(TimeSpan.FromSeconds(Math.Clamp(wait, 0, LongestWait.TotalSeconds)));
        GuestCommand? command = await guest.Channel.NextAsync(after, late.Token);
        if (command is null)
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        else
            await WriteAsync(http, command, AgentJson.Default.GuestCommand);
    }

    private static async Task CompleteAsync(HttpContext http, Guest guest)
    {
        if (await ReadAsync(http, AgentJson.Default.CommandResult) is { } result)
            http.Response.StatusCode = StatusOf(guest.Channel.Complete(Number(http), result));
    }

    private static async Task AdvanceAsync(HttpContext http, Guest guest)
    {
        if (await ReadAsync(http, AgentJson.Default.CommandProgress) is { } progress)
            http.Response.StatusCode = StatusOf(guest.Channel.Advance(Number(http), progress));
    }

    private static async Task PassAsync(HttpContext http, Guest guest)
    {
        if (await ReadAsync(http, AgentJson.Default.GuestCommandOutput) is { } output)
            http.Response.StatusCode = StatusOf(await guest.Channel.PassAsync(Number(http), output));
    }

    private static async Task AttachAsync(HttpContext http, Guest guest)
    {
        if (http.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade)
            await RefuseAsync(http, Invalid("This path needs 'Connection: Upgrade'."));
        else if (guest.Channel.FindConnection(Number(http)) is { } serve)
            await serve(await upgrade.UpgradeAsync());
        else
            http.Response.StatusCode = StatusOf(isAwaited: false);
    }

    private static async Task EndAsync(HttpContext http, Guest guest)
    {
        if (await ReadAsync(http, AgentJson.Default.AgentEnd) is not { } end)
            return;
        // The reason is shown on terminals, and written to logs and state files. Any process of the guest may send one.
        guest.EndReason = string.Concat(TerminalText.EscapeLine(end.Reason).Take(MaximalReason));
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task WorkerCrashedAsync(HttpContext http, GuestManager guests, Guest guest)
    {
        if (await ReadAsync(http, AgentJson.Default.AgentEnd) is not { } end)
            return;
        if (guest.Spec.Manifest.Worker is not null)
            guests.ReportWorkerCrash(guest, end.ExitCode);
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task PortAsync(
        HttpContext http,
        Guest guest,
        Func<Guest, ManagedPort, CancellationToken, Task<Problem?>> change
    )
    {
        string text = $"{http.Request.RouteValues["protocol"]}/{http.Request.RouteValues["port"]}";
        Problem? problem = ManagedPort.TryParse(text, out ManagedPort port)
            // Shadows and one-off guests get no clients, so the node registers none of their ports.
            ? (guest.Spec is { Shadow: null, IsOneOff: false } ? await change(guest, port, http.RequestAborted) : null)
            : Invalid($"'{text}' is not a port.", "Write tcp/PORT or udp/PORT with PORT from 1 to 65535.");
        if (problem is null)
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        else
            await RefuseAsync(http, problem);
    }

    private static int StatusOf(bool isAwaited) => isAwaited ? StatusCodes.Status204NoContent : StatusCodes.Status410Gone;

    private static Problem Invalid(string title, string? detail = null) =>
        new(ProblemCode.InvalidRequest, title, detail, StatusCodes.Status400BadRequest);

    private static long Number(HttpContext http) =>
        long.Parse((string)http.Request.RouteValues["id"]!, CultureInfo.InvariantCulture);

    private static async Task<T?> ReadAsync<T>(HttpContext http, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            if (await JsonSerializer.DeserializeAsync(http.Request.Body, type, http.RequestAborted) is { } value)
                return value;
        }
        catch (JsonException)
        {
            // Refused below, like an empty body.
        }
        await RefuseAsync(http, Invalid("The body is not what this path takes."));
        return null;
    }

    private static async Task WriteAsync<T>(
        HttpContext http,
        T value,
        JsonTypeInfo<T> type,
        string contentType = "application/json"
    )
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(value, type);
        http.Response.ContentType = contentType;
        http.Response.ContentLength = body.Length;
        await http.Response.Body.WriteAsync(body, http.RequestAborted);
    }

    private static Task RefuseAsync(HttpContext http, Problem problem)
    {
        http.Response.StatusCode = problem.Status;
        return WriteAsync(http, problem, ContractsJson.Default.Problem, "application/problem+json");
    }
}
