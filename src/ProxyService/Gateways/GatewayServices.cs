using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Registers what this room offers.</summary>
internal static class GatewayServices
{
    /// <summary>Gateways, as processes, and what they may use.</summary>
    /// <param name="services">Where to.</param>
    /// <param name="runFolder">The daemon's folder for sockets.</param>
    /// <param name="nodeId">Keeps several nodes on one machine apart.</param>
    /// <param name="nodeAddress">The node's address.</param>
    /// <param name="options">How gateways are run; null where the node runs none.</param>
    public static IServiceCollection AddGateways(
        this IServiceCollection services,
        string runFolder,
        string nodeId,
        string nodeAddress,
        GatewayProcessOptions? options
    )
    {
        services.AddSingleton<GatewayStore>();
        services.AddSingleton(provider => new GatewayFolders(provider.GetRequiredService<DataFolder>(), runFolder, nodeId));
        services.AddSingleton(provider => new GatewayProcesses(
            provider.GetRequiredService<VersionTable>(),
            provider.GetRequiredService<ReleaseStore>(),
            provider.GetRequiredService<SettingStore>(),
            provider.GetRequiredService<GatewayFolders>(),
            provider.GetRequiredService<GatewayStore>(),
            options is null ? null : Parts(provider, options, nodeAddress),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<GatewayProcesses>>()
        ));
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<PublishedRoutes>(provider, provider.GetRequiredService<GatewayStore>().First)
        );
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<GatewayCertificates>(provider, options?.User ?? Contracts.WellKnown.GatewayUser)
        );
        services.AddSingleton<GatewayConfigurator>();
        services.AddSingleton<GatewayPolls>();
        services.AddSingleton<GatewayFence>();
        services.AddSingleton<NodeGateways>();
        services.AddSingleton<IGateways>(provider => provider.GetRequiredService<NodeGateways>());
        return services.AddSingleton<Compensations>();
    }

    private static GatewayParts Parts(IServiceProvider provider, GatewayProcessOptions options, string nodeAddress) =>
        new(
            options,
            ActivatorUtilities.CreateInstance<GatewayStarter>(provider, options, nodeAddress),
            provider.GetRequiredService<GatewayStore>(),
            provider.GetRequiredService<GatewayFolders>(),
            provider.GetRequiredService<GatewayCertificates>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<GatewayProcesses>>()
        );
}
