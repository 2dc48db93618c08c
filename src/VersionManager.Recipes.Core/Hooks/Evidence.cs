using System.Text.Json.Nodes;

namespace VersionManager.Recipes.Hooks;

/// <summary>What one phase has compared between a copy and its source. The daemon keeps it for the operator.</summary>
/// <param name="Method">What was compared and how, as a phrase such as "rows by checksum, indexes by amcheck".</param>
/// <param name="Objects">The tables, indexes or key spaces that were found equal.</param>
/// <param name="Items">Their rows or keys.</param>
/// <param name="Bytes">Their size; 0 if unknown.</param>
/// <param name="Coverage">The share of the data that is known to be equal, from 0 to 1.</param>
public sealed record Evidence(string Method, long Objects, long Items, long Bytes, double Coverage)
{
    // The daemon reads the last 64 KB of a hook's output.
    private const int LongestList = 40;
    private const int LongestEntry = 200;

    /// <summary>The objects that differ, and so stop the switch.</summary>
    public IReadOnlyList<string> Differences { get; init; } = [];

    /// <summary>Those of the differences that another copy would have too.</summary>
    public IReadOnlyList<string> Recurring { get; init; } = [];

    /// <summary>The objects that differed, and were copied or built again.</summary>
    public IReadOnlyList<string> Repaired { get; init; } = [];

    /// <summary>What was left out, each as "OBJECT: REASON".</summary>
    public IReadOnlyList<string> NotCompared { get; init; } = [];

    public JsonObject ToJson() =>
        new()
        {
            ["method"] = Method,
            ["objects"] = Objects,
            ["items"] = Items,
            ["bytes"] = Bytes,
            // Rounded down, so that only a complete comparison reports 1.
            ["coverage"] = Math.Floor(Coverage * 1000) / 1000,
            ["differences"] = List(Differences),
            ["repaired"] = List(Repaired),
            ["notCompared"] = List(NotCompared),
        };

    private static JsonArray List(IReadOnlyList<string> entries)
    {
        IEnumerable<string> shown = entries.Take(LongestList).Select(Shorten);
        if (entries.Count > LongestList)
            shown = shown.Append($"{entries.Count - LongestList} more");
        return new JsonArray([.. shown.Select(entry => (JsonNode)entry)]);
    }

    private static string Shorten(string entry) => entry.Length <= LongestEntry ? entry : $"{entry[..LongestEntry]}...";
}
