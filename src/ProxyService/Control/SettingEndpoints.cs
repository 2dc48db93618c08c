using VersionManager.Contracts;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/settings</c>: the settings and secrets of applications.</summary>
internal static class SettingEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, SettingStore settings)
    {
        routes.MapGet(
            "/v1/settings",
            http => Answers.WriteAsync(http, settings.All, ContractsJson.Default.IReadOnlyListSettingInfo)
        );
        routes.MapPut(
            "/v1/settings/{application}/{name}",
            async http =>
            {
                (string application, string name) = Key(http);
                settings.Set(application, name, await Requests.ReadAsync(http, ContractsJson.Default.SetSettingRequest));
                http.Response.StatusCode = StatusCodes.Status204NoContent;
            }
        );
        routes.MapDelete(
            "/v1/settings/{application}/{name}",
            http =>
            {
                (string application, string name) = Key(http);
                settings.Remove(application, name);
                http.Response.StatusCode = StatusCodes.Status204NoContent;
                return Task.CompletedTask;
            }
        );
    }

    private static (string Application, string Name) Key(HttpContext http)
    {
        string application = (string)http.Request.RouteValues["application"]!;
        Requests.CheckApplication(application);
        return (application, (string)http.Request.RouteValues["name"]!);
    }
}
