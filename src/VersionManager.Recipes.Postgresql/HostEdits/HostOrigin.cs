using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.HostEdits;

/// <summary>The host's configuration of an imported server. Nodes store it as JSON, in POSTGRES_HOST_FILES.</summary>
/// <param name="Data">The imported data directory.</param>
/// <param name="Config">Its postgresql.conf.</param>
/// <param name="Rules">Its pg_hba.conf.</param>
/// <param name="Maps">Its pg_ident.conf.</param>
/// <param name="Forwarded">The host's addresses whose local clients appear as 169.254.77.1.</param>
/// <param name="Patroni">Patroni's local configuration, if any.</param>
internal sealed record HostOrigin(
    string Data,
    string Config,
    RuleFile Rules,
    RuleFile Maps,
    string[] Forwarded,
    string? Patroni = null
)
{
    /// <summary>In the folder that all versions share, this subfolder has what they last saw of the host's files.</summary>
    public const string Folder = "host";

    /// <summary>In that subfolder, the settings that were edited since the import.</summary>
    public const string EditedSettings = "edited.conf";

    public const string Off = "off";

    /// <summary>Returns null for any other text, such as <see cref="Off"/>.</summary>
    public static HostOrigin? Parse(string? text)
    {
        try
        {
            return text is ['{', ..] ? JsonSerializer.Deserialize(text, HostOriginJson.Default.HostOrigin) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, HostOriginJson.Default.HostOrigin);

    /// <summary>After a switch, the host has another version's state folder at the data directory's path.</summary>
    public bool IsInData(string file) => file.IsBelow(Data);
}

/// <summary>A file of access rules, and the <see cref="RuleText.Digest"/> that it had at the import.</summary>
internal sealed record RuleFile(string Path, string Digest)
{
    /// <summary>Whether a release still has the imported rules. The host's file then takes the place of its own.</summary>
    public bool Replaces(string? releaseRaw) => RuleText.Digest(RawText.Decode(releaseRaw ?? "")) == Digest;

    /// <summary>The raw text of the host's file, for use in another folder.</summary>
    public string Anchor(string raw) => RuleText.Anchor(raw, RawText.From(System.IO.Path.GetDirectoryName(Path) ?? ""));
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(HostOrigin))]
internal sealed partial class HostOriginJson : JsonSerializerContext;
