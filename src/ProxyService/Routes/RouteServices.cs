using VersionManager.DataPath;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Routes;

/// <summary>Registers the room's services.</summary>
internal static class RouteServices
{
    /// <summary>Adds the publisher of route tables.</summary>
    public static IServiceCollection AddRoutes(this IServiceCollection services) =>
        services
            .AddSingleton<PeerStore>()
            .AddSingleton<NetworkHealth>()
            .AddSingleton<IPeerVersions, PeerVersions>()
            .AddSingleton<IRouterUsage>(provider => provider.GetRequiredService<IDataPath>())
            .AddSingleton<PredecessorRoutes>()
            .AddSingleton<RouteTableBuilder>()
            .AddSingleton<RouteGenerations>()
            .AddSingleton<IRoutePublisher>(provider => provider.GetRequiredService<RouteGenerations>());
}
