using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>The last comparison of a database with its copy. It stays valid when they exchange their roles.</summary>
/// <param name="Versions">The <see cref="CatalogVersion"/> of both databases before it.</param>
/// <param name="Harmless">The tokens of equivalent expressions, and of the inherent mismatches that the new copy had.</param>
/// <param name="Differences">The other mismatches.</param>
/// <param name="NotCompared">Each as "OBJECT: REASON".</param>
internal sealed record CatalogRecord(
    string Versions,
    HashSet<string> Harmless,
    List<CatalogDifference> Differences,
    List<string> NotCompared
)
{
    public static string Folder(Options options) => Path.Join(options.State, "catalogs");

    /// <summary>Joins a value of each server, whichever is the source.</summary>
    public static string Pair(string source, string target) =>
        string.Join('_', new[] { source, target }.Order(StringComparer.Ordinal));

    public static CatalogRecord? Load(Options options, string name) =>
        Files.ReadOrEmpty(Path.Join(Folder(options), name)) is [_, ..] text
            ? JsonSerializer.Deserialize(text, CatalogRecordJson.Default.CatalogRecord)
            : null;

    public void Save(Options options, string name)
    {
        Directory.CreateDirectory(Folder(options));
        Files.Replace(Path.Join(Folder(options), name), JsonSerializer.Serialize(this, CatalogRecordJson.Default.CatalogRecord));
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(CatalogRecord))]
[JsonSerializable(typeof(List<SharedEntry>))]
internal sealed partial class CatalogRecordJson : JsonSerializerContext;
