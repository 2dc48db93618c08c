using System.Text.Json;

namespace VersionManager.Contracts.Releases;

/// <summary>Reads and writes the files, links and empty folders in <c>release.json</c>.</summary>
/// <remarks>
/// Empty folders are stored under <c>$schema</c>, the only field whose content 0.1.0 daemons ignore. Those daemons always ran
/// such applications without the folders. A new top-level field would make them reject the release, and it could not be removed
/// for them without breaking the signature.
/// </remarks>
internal static class TreeSection
{
    public const string EmptyFoldersField = Optional + "." + EmptyFolders;

    private const string Optional = "$schema",
        EmptyFolders = "emptyFolders";

    public static ReleaseFile[] ReadFiles(ReleaseCursor cursor, Dictionary<string, JsonElement> fields) =>
        [
            .. Entries(cursor, fields, "files", ["path", "mode", "size", "sha256"])
                .Select(entry => new ReleaseFile(
                    cursor.String(entry.Fields, "path", entry.At + ".path") ?? "",
                    cursor.String(entry.Fields, "mode", entry.At + ".mode") ?? "",
                    cursor.Integer(entry.Fields, "size", entry.At + ".size") ?? 0,
                    cursor.String(entry.Fields, "sha256", entry.At + ".sha256") ?? ""
                )),
        ];

    public static ReleaseLink[] ReadLinks(ReleaseCursor cursor, Dictionary<string, JsonElement> fields) =>
        [
            .. Entries(cursor, fields, "links", ["path", "target"])
                .Select(entry => new ReleaseLink(
                    cursor.String(entry.Fields, "path", entry.At + ".path") ?? "",
                    cursor.String(entry.Fields, "target", entry.At + ".target") ?? ""
                )),
        ];

    public static string[]? ReadEmptyFolders(ReleaseCursor cursor, Dictionary<string, JsonElement> fields) =>
        fields.GetValueOrDefault(Optional) is { ValueKind: JsonValueKind.Object } element
        && cursor.Object(Optional, element, known: null) is { } optional
        && IsWithinLimit(cursor, EmptyFoldersField, optional.GetValueOrDefault(EmptyFolders))
            ? cursor.Strings(optional, EmptyFolders, EmptyFoldersField)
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
        if (manifest.EmptyFolders.Count > 0)
        {
            json.WriteStartObject(Optional);
            ReleaseManifestWriter.Strings(json, EmptyFolders, [.. manifest.EmptyFolders.Order(StringComparer.Ordinal)]);
            json.WriteEndObject();
        }
    }

    private static IEnumerable<(string At, Dictionary<string, JsonElement> Fields)> Entries(
        ReleaseCursor cursor,
        Dictionary<string, JsonElement> fields,
        string name,
        string[] required
    )
    {
        if (!fields.TryGetValue(name, out JsonElement list) || !IsWithinLimit(cursor, name, list))
            yield break;
        if (list.ValueKind != JsonValueKind.Array)
        {
            cursor.Wrong(name, list, "a list of objects with " + string.Join(", ", required));
            yield break;
        }
        int index = 0;
        foreach (JsonElement item in list.EnumerateArray())
        {
            if (cursor.Faults.Count >= ReleaseManifestReader.MaximalFaults)
                break;
            string at = $"{name}[{index++}]";
            if (cursor.Object(at, item, required) is not { } entry)
                continue;
            cursor.Require(at + ".", entry, required);
            yield return (at, entry);
        }
    }

    private static bool IsWithinLimit(ReleaseCursor cursor, string field, JsonElement list)
    {
        const int limit = ReleaseManifestReader.MaximalFiles;
        if (list.ValueKind != JsonValueKind.Array || list.GetArrayLength() <= limit)
            return true;
        cursor.Check(field, $"has {list.GetArrayLength()} entries; a release has at most {limit}. Pack some together.");
        return false;
    }
}
