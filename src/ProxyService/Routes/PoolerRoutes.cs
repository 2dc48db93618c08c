using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Routes;

namespace VersionManager.ProxyService.Routes;

/// <summary>The entries of poolers in the route table. Other nodes are told of neither.</summary>
internal static class PoolerRoutes
{
    /// <summary>Clients wait while the pooler starts, and their connections take the same path as the server's.</summary>
    public static RouteApplication ApplicationOf(string name, IEnumerable<GuestInfo> poolers) =>
        new(name, Maximal: null, poolers.FirstOrDefault(guest => guest.Application == name)?.Version)
        {
            HoldsClients = true,
            LoopbackClients = true,
        };

    public static RouteGuest GuestOf(GuestInfo guest) =>
        new(guest.Application, guest.Version, IPAddress.Parse(guest.PrivateAddress), Ready: guest.State == GuestState.Running)
        {
            HasIp6 = guest.Ip6Address is not null,
            LoopbackClients = true,
        };
}
