using VersionManager.DataPath;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Versions;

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
            .AddSingleton<IRoutePublisher>(provider => provider.GetRequiredService<RoutePublisher>())
            .AddSingleton<PredecessorRoutes>()
            .AddSingleton(provider => new RoutePublisher(
                provider.GetRequiredService<IGuestHost>(),
                provider.GetRequiredService<PortRegistry>(),
                provider.GetRequiredService<VersionTable>(),
                provider.GetRequiredService<PredecessorRoutes>().Of,
                provider.GetRequiredService<ReleaseStore>(),
                provider.GetRequiredService<ShadowTable>(),
                // The data path holds streams until the routes have their version, so each needs the other.
                (table, cancellation) => provider.GetRequiredService<IDataPath>().ApplyAsync(table, cancellation),
                provider.GetRequiredService<TimeProvider>(),
                provider.GetRequiredService<ILogger<RoutePublisher>>()
            ));
}
