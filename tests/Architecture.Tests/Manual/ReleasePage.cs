using System.Text.Json.Nodes;
using static Architecture.Tests.Manual.Markdown;

namespace Architecture.Tests.Manual;

/// <summary>The fields of <c>release.json</c>. The contracts' tests compare its schema with the reader.</summary>
internal static class ReleasePage
{
    private static readonly JsonNode s_schema = JsonNode.Parse(
        File.ReadAllText(Path.Join(Repository.Root, "docs/release.schema.json"))
    )!;

    public static string[] Blocks() =>
        [
            "# The release format",
            "The fields of a [release](releases.md)'s manifest, `release.json`, "
                + "as its [schema](../release.schema.json) defines them.",
            $"```json\n{s_schema["examples"]![0]}\n```",
            .. Sections("", s_schema),
        ];

    private static IEnumerable<string> Sections(string path, JsonNode schema)
    {
        if ((schema["items"] ?? schema) is not { } owner || owner["properties"] is not JsonObject fields)
            return [];
        string[] required = [.. Strings(owner["required"])];
        return
        [
            $"## {(path == "" ? "Fields" : Code(path))}",
            Table(
                ["field", "type", "default", "meaning"],
                from pair in fields
                select new[]
                {
                    Code(pair.Key),
                    TypeOf(pair.Value!),
                    required.Contains(pair.Key) ? "required" : Code(pair.Value!["default"]?.ToString()),
                    Prose($"{pair.Value!["description"]}"),
                }
            ),
            .. fields.SelectMany(pair => Sections($"{path}.{pair.Key}".TrimStart('.'), pair.Value!)),
        ];
    }

    private static string TypeOf(JsonNode schema) =>
        schema["$ref"] is { } reference ? Path.GetFileName($"{reference}")
        : schema["enum"] is { } values ? List(Strings(values).Select(Code))
        : schema["items"] is { } items ? $"array of {TypeOf(items)}"
        : schema["maximum"] is { } maximum ? $"{schema["minimum"]} to {maximum}"
        : schema["maxLength"] is { } length ? $"string of up to {length} characters"
        : List(Strings(schema["type"]));

    private static IEnumerable<string> Strings(JsonNode? node) =>
        node is JsonArray array ? array.Select(item => $"{item}") : [$"{node}"];
}
