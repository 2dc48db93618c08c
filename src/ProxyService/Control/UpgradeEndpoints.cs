using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers;
using VersionManager.ProxyService.Reporting;
using VersionManager.ProxyService.Upgrades;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/upgrades</c>: this node's upgrades.</summary>
internal sealed class UpgradeEndpoints(UpgradeReport report, UpgradeRunner upgrades, CutoverRunner cutovers) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists upgrades and their steps.
        routes.MapGet("/v1/upgrades", Ok(Json.UpgradeList, WatchAsync));
        // Starts an upgrade, or switches a running one to `source`.
        routes.MapPost("/v1/upgrades", Accepted(StartAsync));
        // Cancels an upgrade until it is requested again, or aborts a cutover to the version.
        routes.MapDelete("/v1/upgrades/{application}/{version}", NoContent(CancelAsync));
    }

    private Task<UpgradeList> WatchAsync(HttpContext http)
    {
        (long after, TimeSpan wait) = Requests.Watch(http);
        Version? version = Requests.QueryVersion(http, "version");
        return report.WatchAsync(Requests.Query(http, "application"), version, after, wait, http.RequestAborted);
    }

    private async Task StartAsync(HttpContext http)
    {
        SyncVersionRequest request = await Requests.ReadAsync(http, Json.SyncVersionRequest);
        ReleaseKey key = Requests.Key(request.Application, request.Version?.ToString());
        if (
            request.Source is { } source
            && !(IPAddress.TryParse(source, out IPAddress? address) && address.AddressFamily == AddressFamily.InterNetwork)
        )
            throw Requests.Invalid(
                $"source: '{source}' is not an IPv4 address.",
                "Write the address of a node that has the release."
            );
        upgrades.Request(key, request.Source, isolation: null);
    }

    private async Task CancelAsync(HttpContext http)
    {
        ReleaseKey key = Requests.Key(http);
        if (!cutovers.TryCancel(key.Application, key.Version))
            await upgrades.CancelAsync(key, "an operator cancelled it; Sync-AppVersion or Publish-AppVersion starts it again.");
    }
}
