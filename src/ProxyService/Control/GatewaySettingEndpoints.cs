using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Ports;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/gateway-settings</c>: HTTPS and trusted proxies (docs/reference/https.md).</summary>
internal sealed class GatewaySettingEndpoints(GatewayConfigurator configurator, PortRegistry ports) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists HTTPS settings, certificates and trusted proxies.
        routes.MapGet("/v1/gateway-settings", Ok(Json.IReadOnlyListGatewaySettingsInfo, _ => configurator.All));
        // Changes the given fields.
        routes.MapPost("/v1/gateway-settings/{application}", NoContent(SetAsync));
    }

    private async Task SetAsync(HttpContext http) =>
        await configurator.SetAsync(
            Requests.Application(http),
            await Requests.ReadAsync(http, Json.SetGatewayRequest),
            ports.All.Select(entry => entry.Managed),
            http.RequestAborted
        );
}
