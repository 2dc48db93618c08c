using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Rules;

/// <summary>Connection tracking entries that lead to the address that an older daemon gave an adopted guest. Their connections
/// would hang. Without the entry, a connection is translated again or reset.</summary>
internal static class LegacyTranslations
{
    /// <summary>Deletes the entries. Only nodes with an address in <see cref="WellKnown.PrivateRange"/> can have any.</summary>
    public static void Delete(IPAddress node, RouteTable table)
    {
        foreach (RouteGuest guest in table.Guests)
        {
            IPAddress legacy = PrivateAddress.LegacyOf(node, PrivateAddress.SlotOf(guest.PrivateAddress));
            if (!legacy.Equals(guest.PrivateAddress) && !legacy.Equals(node))
                Conntrack.Forget(legacy);
        }
    }
}
