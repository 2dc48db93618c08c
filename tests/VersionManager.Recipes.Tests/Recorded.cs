using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Tests;

/// <summary>Facts and outputs that were recorded from real servers, and what decisions make of them.</summary>
internal static class Recorded
{
    public static readonly string Project = Path.GetFullPath("../../..", AppContext.BaseDirectory);

    public static readonly JsonSerializerOptions Json = new()
    {
        WriteIndented = true,
        IncludeFields = true,
        Converters = { new JsonStringEnumConverter() },
    };

    /// <param name="path">Relative to this project.</param>
    public static string Text(string path) => File.ReadAllText(Path.Join(Project, path));

    public static T Facts<T>(string path) => JsonSerializer.Deserialize<T>(Text(path), Json)!;

    /// <summary>The ids of the refusals and warnings, separated by spaces.</summary>
    public static string Ids(this IEnumerable<Finding> findings) =>
        string.Join(' ', findings.Select(finding => finding.Id).OfType<string>().Distinct());
}
