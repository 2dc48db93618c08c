using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/settings</c>: the settings and secrets of applications.</summary>
internal sealed class SettingEndpoints(SettingStore settings) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/v1/settings", Ok(Json.IReadOnlyListSettingInfo, _ => settings.All));
        routes.MapPut("/v1/settings/{application}/{name}", NoContent(SetAsync));
        routes.MapDelete("/v1/settings/{application}/{name}", NoContent(Remove));
    }

    private async Task SetAsync(HttpContext http) =>
        settings.Set(Requests.Application(http), Name(http), await Requests.ReadAsync(http, Json.SetSettingRequest));

    private void Remove(HttpContext http) => settings.Remove(Requests.Application(http), Name(http));

    private static string Name(HttpContext http) => (string)http.Request.RouteValues["name"]!;
}
