using VersionManager.Contracts;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/gateway-settings</c>: HTTPS and trusted proxies (docs/https.md).</summary>
internal static class GatewaySettingEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, ControlContext context)
    {
        routes.MapGet(
            "/v1/gateway-settings",
            http => Answers.WriteAsync(http, context.GatewaySettings.All, ContractsJson.Default.IReadOnlyListGatewaySettingsInfo)
        );
        routes.MapPost(
            "/v1/gateway-settings/{application}",
            async http =>
            {
                string application = (string)http.Request.RouteValues["application"]!;
                Requests.CheckApplication(application);
                await context.GatewaySettings.SetAsync(
                    application,
                    await Requests.ReadAsync(http, ContractsJson.Default.SetGatewayRequest),
                    context.Ports.All.Select(entry => entry.Managed),
                    http.RequestAborted
                );
                http.Response.StatusCode = StatusCodes.Status204NoContent;
            }
        );
    }
}
