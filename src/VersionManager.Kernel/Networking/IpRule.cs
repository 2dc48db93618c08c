using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Kernel.Tools;

namespace VersionManager.Kernel.Networking;

/// <summary>A policy routing rule, as <c>ip -d -N -j rule</c> prints it.</summary>
/// <param name="Priority">Lower numbers are evaluated first.</param>
/// <param name="Table">The number of the table to look up; null for other actions.</param>
/// <param name="Fwmark">The packet mark that it matches, in hexadecimal; null for any.</param>
/// <param name="Dst">The first address of the network that it matches; null for any.</param>
/// <param name="Protocol">The number of the routing protocol that added it.</param>
/// <param name="SuppressPrefixLength">Routes with a prefix of this length or shorter are ignored; null for none.</param>
internal sealed record IpRule(
    long Priority,
    string? Table,
    string? Fwmark,
    string? Dst,
    string? Protocol,
    [property: JsonPropertyName("suppress_prefixlen")] int? SuppressPrefixLength
)
{
    /// <summary>Whether the rule has <c>protocol kernel</c>.</summary>
    public bool IsOfKernel => Protocol == "2";

    /// <summary>Whether the rule looks up the host's own addresses.</summary>
    public bool IsLocal => Table == "255";

    /// <summary>Reads the rules of an address family, such as <see cref="IpQueries.Ip4"/>.</summary>
    /// <exception cref="ToolException"><c>ip</c> failed.</exception>
    public static async Task<IReadOnlyList<IpRule>> ReadAsync(ToolRunner tools, string family, CancellationToken cancellation)
    {
        string json = await tools.CheckAsync("ip", [family, "-d", "-N", "-j", "rule", "show"], cancellation: cancellation);
        return JsonSerializer.Deserialize(json, KernelJson.Default.IReadOnlyListIpRule) ?? [];
    }
}
