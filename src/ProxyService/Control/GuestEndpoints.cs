using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Upgrades;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/guests</c>: the isolated instances on this node.</summary>
internal sealed class GuestEndpoints(IGuestHost guests, UpgradeRunner upgrades, StopRunner stops) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists the guests.
        routes.MapGet("/v1/guests", Ok(Json.IReadOnlyListGuestInfo, _ => guests.All));
        // Starts a guest for a release on the node. `GET /v1/upgrades` shows the progress.
        routes.MapPost("/v1/guests", Accepted(StartAsync));
        // Stops a guest without draining, even the application's last one.
        routes.MapDelete("/v1/guests/{application}/{version}", Accepted(StopAsync));
    }

    /// <summary>The error for a version that has no guest.</summary>
    public static RefusalException NoGuest(ReleaseKey key) =>
        new(ProblemCode.GuestNotFound, $"No guest runs {key} on this node.", "Get-VmGuest (GET /v1/guests) lists the guests.");

    private async Task StartAsync(HttpContext http)
    {
        NewGuestRequest request = await Requests.ReadAsync(http, Json.NewGuestRequest);
        upgrades.Request(Requests.Key(request.Application, request.Version?.ToString()), source: null, request.Isolation);
    }

    private async Task StopAsync(HttpContext http)
    {
        ReleaseKey key = Requests.Key(http);
        if (guests.All.Of(key) is null)
            throw NoGuest(key);
        // The operator names this guest, even if it is the last one of its application.
        await stops.StopAsync(key, new StopVersionRequest(DrainSeconds: 0, Obsolete: false, RemoveState: false, Force: true));
    }
}
