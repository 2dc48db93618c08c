using System.Text.Json;

namespace VersionManager.Contracts.Releases;

/// <summary>Reads and writes the files, links and empty folders in <c>release.json</c>.</summary>
/// <remarks>
/// Empty folders, and the image that the files came from, are stored under <c>$schema</c>. Signed releases have them there, and
/// their bytes cannot change.
/// </remarks>
internal static class TreeSection
{
    public const string EmptyFoldersField = Optional + "." + EmptyFolders;

    private const string Optional = "$schema",
        Image = "image",
        EmptyFolders = "emptyFolders";

    public static ReleaseFile[] ReadFiles(ReleaseCursor fields) =>
        [
            .. Entries(fields, "files", ["path", "mode", "size", "sha256"])
                .Select(entry => new ReleaseFile(
                    entry.String("path") ?? "",
                    entry.String("mode") ?? "",
                    entry.Integer("size") ?? 0,
                    entry.String("sha256") ?? ""
                )),
        ];

    public static ReleaseLink[] ReadLinks(ReleaseCursor fields) =>
        [
            .. Entries(fields, "links", ["path", "target"])
                .Select(entry => new ReleaseLink(entry.String("path") ?? "", entry.String("target") ?? "")),
        ];

    public static string[]? ReadEmptyFolders(ReleaseCursor fields) =>
        fields[Optional].ValueKind == JsonValueKind.Object
        && fields.Section(Optional, known: null) is { } optional
        && IsWithinLimit(optional, EmptyFolders)
            ? optional.Strings(EmptyFolders)
            : null;

    public static string? ReadImage(ReleaseCursor fields) =>
        fields[Optional] is { ValueKind: JsonValueKind.Object } optional
        && optional.TryGetProperty(Image, out JsonElement image)
        && image.ValueKind == JsonValueKind.String
            ? image.GetString()
            : null;

    public static void Write(Utf8JsonWriter json, ReleaseManifest manifest)
    {
        json.WriteStartArray("files");
        foreach (ReleaseFile file in manifest.Files.OrderBy(file => file.Path, StringComparer.Ordinal))
        {
            json.WriteStartObject();
            json.WriteString("path", file.Path);
            json.WriteString("mode", file.Mode);
            json.WriteNumber("size", file.Size);
            json.WriteString("sha256", file.Sha256);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        if (manifest.Links.Count > 0)
        {
            json.WriteStartArray("links");
            foreach (ReleaseLink link in manifest.Links.OrderBy(link => link.Path, StringComparer.Ordinal))
            {
                json.WriteStartObject();
                json.WriteString("path", link.Path);
                json.WriteString("target", link.Target);
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }
        if (manifest.EmptyFolders.Count > 0 || manifest.Image is not null)
        {
            json.WriteStartObject(Optional);
            if (manifest.Image is not null)
                json.WriteString(Image, manifest.Image);
            if (manifest.EmptyFolders.Count > 0)
                ReleaseManifestWriter.Strings(json, EmptyFolders, [.. manifest.EmptyFolders.Order(StringComparer.Ordinal)]);
            json.WriteEndObject();
        }
    }

    private static IEnumerable<ReleaseCursor> Entries(ReleaseCursor fields, string name, string[] required)
    {
        if (
            !IsWithinLimit(fields, name)
            || fields.List(name, "a list of objects with " + string.Join(", ", required)) is not { } items
        )
            yield break;
        foreach ((int index, JsonElement item) in items.Select((item, index) => (index, item)))
        {
            if (fields.FaultCount >= ReleaseManifestReader.MaximalFaults)
                break;
            if (fields.Object($"{name}[{index}]", item, required) is not { } entry)
                continue;
            entry.Require(required);
            yield return entry;
        }
    }

    private static bool IsWithinLimit(ReleaseCursor fields, string name)
    {
        const int limit = ReleaseManifestReader.MaximalFiles;
        if (fields[name] is not { ValueKind: JsonValueKind.Array } list || list.GetArrayLength() <= limit)
            return true;
        fields.Check(name, $"has {list.GetArrayLength()} entries; a release has at most {limit}. Pack some together.");
        return false;
    }
}
