using System.Text.Json;
using System.Text.Json.Serialization;

namespace VersionManager.Kernel.Networking;

/// <summary>A policy routing rule, as <c>ip -N -j rule</c> prints it.</summary>
/// <param name="Priority">Lower numbers are evaluated first.</param>
/// <param name="Table">The number of the table to look up; null for other actions.</param>
/// <param name="Fwmark">The packet mark that it matches, in hexadecimal; null for any.</param>
/// <param name="Dst">The first address of the network that it matches; null for any.</param>
/// <param name="SuppressPrefixLength">Routes with a prefix of this length or shorter are ignored; null for none.</param>
internal sealed record IpRule(
    long Priority,
    string? Table,
    string? Fwmark,
    string? Dst,
    [property: JsonPropertyName("suppress_prefixlen")] int? SuppressPrefixLength
)
{
    /// <summary>Asks <c>ip</c> for all rules, in the order of their evaluation (<see cref="IpQueries"/>).</summary>
    public const string Query = "rule show";

    /// <summary>Whether the rule looks up the host's own addresses.</summary>
    public bool IsLocal => Table == "255";

    /// <summary>Parses the response to <see cref="Query"/>.</summary>
    public static IReadOnlyList<IpRule> Parse(string json) =>
        JsonSerializer.Deserialize(json, KernelJson.Default.IReadOnlyListIpRule) ?? [];
}
