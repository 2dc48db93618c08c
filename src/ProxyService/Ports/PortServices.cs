using System.Net;

namespace VersionManager.ProxyService.Ports;

/// <summary>Registers the room's services.</summary>
internal static class PortServices
{
    /// <summary>Adds the registry of managed ports.</summary>
    /// <param name="services">The daemon's services.</param>
    /// <param name="address">The node's address.</param>
    public static IServiceCollection AddPorts(this IServiceCollection services, IPAddress address) =>
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<PortRegistry>(provider, address));
}
