using System.Collections;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Makes the <c>gateway</c> section of a release of a table of fields.</summary>
public static class GatewayFields
{
    /// <summary>Makes the section.</summary>
    /// <param name="fields">The fields, by the names of docs/reference/gateway.md: text, whole numbers, true and false, lists,
    /// and tables of the same.</param>
    /// <exception cref="ReleaseFormatException">The section breaks the format; the exception lists every fault.</exception>
    public static GatewayManifest Read(IReadOnlyDictionary<string, object?> fields)
    {
        using var document = JsonDocument.Parse(ToJson(fields)!.ToJsonString());
        return ReleaseManifestReader.ReadGateway(document.RootElement);
    }

    private static JsonNode? ToJson(object? value) =>
        value switch
        {
            null => null,
            bool flag => JsonValue.Create(flag),
            int or long or short or byte => JsonValue.Create(Convert.ToInt64(value, CultureInfo.InvariantCulture)),
            IReadOnlyDictionary<string, object?> table => new JsonObject(
                table.ToDictionary(field => field.Key, field => ToJson(field.Value))
            ),
            IEnumerable items and not string => new JsonArray([.. items.Cast<object?>().Select(ToJson)]),
            // JSON has no such type: the reader's error says what to write instead.
            _ => JsonValue.Create(Convert.ToString(value, CultureInfo.InvariantCulture)),
        };
}
