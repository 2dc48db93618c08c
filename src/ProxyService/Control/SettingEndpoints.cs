using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Poolers;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/settings</c>: the settings and secrets of applications.</summary>
internal sealed class SettingEndpoints(
    SettingStore settings,
    WorkingSettings working,
    IGuestHost guests,
    ReleaseStore releases,
    VersionTable table,
    PoolerKeeper poolers
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Lists the settings, without the values of secrets.
        routes.MapGet("/v1/settings", Ok(Json.IReadOnlyListSettingInfo, _ => List()));
        // Adds or replaces a setting.
        routes.MapPut("/v1/settings/{application}/{name}", NoContent(SetAsync));
        // Removes a setting.
        routes.MapDelete("/v1/settings/{application}/{name}", NoContent(Remove));
        // Repeats a change that was rolled back.
        routes.MapPost("/v1/settings/{application}/{name}/reapply", NoContent(Reapply));
    }

    private IReadOnlyList<SettingInfo> List()
    {
        ILookup<(string, string), Version> pending = guests
            .All.OrderBy(guest => guest.Version)
            .SelectMany(
                guest =>
                    PoolerPlan.OfServer(releases.Find(new(guest.Application, guest.Version))?.Manifest, working.PendingIn(guest)),
                (guest, name) => (Guest: guest, Name: name)
            )
            .ToLookup(found => (found.Guest.Application, found.Name), found => found.Guest.Version);
        return
        [
            .. settings
                .Describe(application => table.View.TrafficOf(application).Active)
                .Select(setting =>
                    pending[(setting.Application, setting.Name)].ToArray() is [_, ..] versions
                        ? setting with
                        {
                            PendingIn = versions,
                        }
                        : setting
                ),
        ];
    }

    private async Task SetAsync(HttpContext http)
    {
        string application = Requests.Application(http);
        SetSettingRequest request = await Requests.ReadAsync(http, Json.SetSettingRequest);
        poolers.Check(application, Name(http), request.Value);
        settings.Set(application, Name(http), request);
    }

    private void Remove(HttpContext http) =>
        settings.Remove(Requests.Application(http), Name(http), Requests.Query(http, "noRollback") == "true");

    private void Reapply(HttpContext http) => settings.Reapply(Requests.Application(http), Name(http));

    private static string Name(HttpContext http) => (string)http.Request.RouteValues["name"]!;
}
