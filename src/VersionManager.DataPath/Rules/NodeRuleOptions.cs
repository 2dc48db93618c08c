using System.Net;

namespace VersionManager.DataPath.Rules;

/// <summary>What a node's rules depend on.</summary>
/// <param name="NodeAddress">The node's address.</param>
/// <param name="GuestLinkPrefix">What the names of guests' links begin with.</param>
/// <param name="OverlayPort">The overlay port, 1 to 65535.</param>
/// <param name="InterceptPort">The loopback port that guests' flows are diverted to, 1 to 65535.</param>
public sealed record NodeRuleOptions(IPAddress NodeAddress, string GuestLinkPrefix, int OverlayPort, int InterceptPort)
{
    /// <summary>The interface that has the node's address, such as <c>eth0</c>.</summary>
    public required string Uplink { get; init; }

    /// <summary>The address that 1:1 NAT gives the node; null without NAT.</summary>
    public IPAddress? AdvertisedAddress { get; init; }

    /// <summary>Whether the node offloads flows, so that version ports are reserved.</summary>
    public bool Offload { get; init; } = true;

    /// <summary>The node's subnet, for <see cref="CachedClients"/>; null without the flow cache.</summary>
    public IPNetwork? CachedSubnet { get; init; }

    /// <summary>The file that remembers the kernel's settings of before; null where nobody asks for them back.</summary>
    public string? SettingsRecord { get; init; }
}
