using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>A line of CLUSTER NODES.</summary>
/// <param name="Id">The same in both versions.</param>
/// <param name="Host">Empty for a node that has never met another.</param>
/// <param name="Port">For clients.</param>
/// <param name="Bus">The port for other nodes.</param>
/// <param name="Name">The announced host name, if any.</param>
/// <param name="Flags">Such as myself, master and fail.</param>
/// <param name="Primary">An id, or "-" for a primary.</param>
/// <param name="Epoch">Its configuration epoch.</param>
/// <param name="Slots">Ranges, and migrations in brackets.</param>
internal sealed partial record ClusterNode(
    string Id,
    string Host,
    string Port,
    string Bus,
    string Name,
    string[] Flags,
    string Primary,
    string Epoch,
    string Slots
)
{
    public bool IsPrimary => Primary == "-";

    public bool IsSelf => Flags.Contains("myself");

    public bool IsHealthy => !Flags.Any(flag => flag is "fail" or "fail?" or "handshake" or "noaddr");

    /// <summary>What a failover or resharding changes.</summary>
    public string Place => $"{Id} {Host} {Primary}{Slots}";

    /// <summary>Primaries come first, as some versions need in nodes.conf.</summary>
    public static List<ClusterNode> Parse(string text) =>
        [
            .. text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(ParseLine)
                .OrderBy(node => node.Primary + node.Id, StringComparer.Ordinal),
        ];

    /// <summary>Its line in nodes.conf. Since 7.2, all nodes must agree on the id of each shard.</summary>
    public string Format(bool hasShards)
    {
        string extra =
            hasShards ? $",{Name},shard-id={(IsPrimary ? Id : Primary)}"
            : Name.Length > 0 ? $",{Name}"
            : "";
        return $"{Id} {Host}:{Port}@{Bus}{extra} {string.Join(',', Flags)} {Primary} 0 0 {Epoch} connected{Slots}\n";
    }

    private static ClusterNode ParseLine(string line) =>
        Line().Match(line) is { Success: true } match && match.Groups.Values.Select(group => group.Value).ToArray() is var part
            ? new(part[1], part[2], part[3], part[4], part[5], part[6].Split(','), part[7], part[8], part[9])
            : throw new HookException($"Cannot read this line of CLUSTER NODES: {line}");

    [GeneratedRegex(@"^(\w+) ([^ @]*):(\d+)@(\d+)(?:,([^ ,]*)(?:,\S*)?)? (\S+) (\S+) \d+ \d+ (\d+) \w+(.*)$")]
    private static partial Regex Line();
}
