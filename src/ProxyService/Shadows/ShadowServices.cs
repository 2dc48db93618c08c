using System.Net;
using VersionManager.ProxyService.ShadowRecords;

namespace VersionManager.ProxyService.Shadows;

/// <summary>Registers the services of shadows.</summary>
internal static class ShadowServices
{
    public static IServiceCollection AddShadows(this IServiceCollection services, IPAddress address) =>
        services
            .AddSingleton<ShadowTable>()
            .AddSingleton<ShadowDisk>()
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<ShadowAdmission>(provider, address.ToString()))
            .AddSingleton<ShadowGuests>()
            .AddSingleton<ShadowHooks>()
            .AddSingleton<ShadowParts>()
            .AddSingleton<ShadowRunner>();
}
