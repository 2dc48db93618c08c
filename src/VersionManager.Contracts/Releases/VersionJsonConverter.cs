using System.Text.Json;
using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Releases;

/// <summary>Accepts <c>v1.2.3</c> in request bodies. An error's inner exception has the message for the user.</summary>
internal sealed class VersionJsonConverter : JsonConverter<Version>
{
    public override Version Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        string text = reader.GetString() ?? "";
        return VersionText.TryParse(text, out Version? version)
            ? version
            : throw new JsonException(null, new ReleaseFormatException([new ReleaseFault("", ReleaseRules.NotAVersion(text))]));
    }

    public override void Write(Utf8JsonWriter writer, Version value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
