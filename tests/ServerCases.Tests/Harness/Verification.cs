using System.Text.Json;
using System.Text.Json.Nodes;

namespace VersionManager.ServerCases.Harness;

/// <summary>What a hook has compared. See docs/reference/verification.md.</summary>
public sealed record Verification(
    string Method,
    long Objects,
    long Items,
    double Coverage,
    string[] Differences,
    string[] Repaired,
    string[] NotCompared
)
{
    public static Verification Parse(JsonNode report) => report.Deserialize<Verification>(JsonSerializerOptions.Web)!;
}
