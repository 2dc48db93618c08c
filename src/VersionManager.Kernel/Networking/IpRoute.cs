using System.Text.Json;

namespace VersionManager.Kernel.Networking;

/// <summary>A route, as <c>ip -j route</c> prints it.</summary>
/// <param name="Dst">The network, an address, or <c>default</c>.</param>
/// <param name="Gateway">The next hop; null where the network is on the link.</param>
/// <param name="Dev">The interface; null for a route that refuses or drops.</param>
/// <param name="Prefsrc">The address that the kernel sends from; null where it chooses.</param>
/// <param name="Metric">The less, the sooner the route is taken; null for 0.</param>
/// <param name="Type">Null for a route to other hosts; set where the route is local, for one, or refuses.</param>
internal sealed record IpRoute(string? Dst, string? Gateway, string? Dev, string? Prefsrc, int? Metric, string? Type = null)
{
    /// <summary>Asks <c>ip</c> for the routes of all tables (<see cref="IpQueries"/>).</summary>
    public const string Query = "route show table all";

    /// <summary>Asks <c>ip</c> for the routes of the main table.</summary>
    public const string MainQuery = "route show";

    /// <summary>Whether the route leads to other hosts.</summary>
    public bool IsUnicast => Type is null;

    /// <summary>The routing table; null for the main one.</summary>
    public string? Table { get; init; }

    /// <summary>Whether the route leads to a guest of this node.</summary>
    public bool IsToGuest => Dev?.StartsWith(GuestLinkName.Prefix, StringComparison.Ordinal) == true;

    /// <summary>Parses the answer to <see cref="Query"/>.</summary>
    public static IReadOnlyList<IpRoute> Parse(string json) =>
        JsonSerializer.Deserialize(json, KernelJson.Default.IReadOnlyListIpRoute) ?? [];
}
