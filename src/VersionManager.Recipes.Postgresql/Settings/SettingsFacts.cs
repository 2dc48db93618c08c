using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Settings;

/// <summary>A setting, spelled as SHOW would.</summary>
/// <param name="Name">Lowercase if the server does not know it.</param>
/// <param name="Context">Null, like the type, if the server does not know it.</param>
/// <param name="Vartype">As in pg_settings.</param>
/// <param name="Now">What clients get while the version is active.</param>
/// <param name="Later">The value after a restart.</param>
/// <param name="WithoutSystem">The value after ALTER SYSTEM RESET.</param>
/// <param name="IsSystem">ALTER SYSTEM has set it.</param>
/// <param name="IsStated">The release has set it.</param>
/// <param name="IsDefault">Nothing has set it.</param>
internal sealed record Setting(
    string Name,
    string? Context,
    string? Vartype,
    string? Now,
    string? Later,
    string? WithoutSystem,
    bool IsSystem,
    bool IsStated,
    bool IsDefault
);

/// <summary>A row of pg_hba_file_rules. Its text can hold passwords.</summary>
internal sealed record HbaRule(
    string Type,
    string[] Database,
    string[] UserName,
    string? Address,
    string? Netmask,
    string AuthMethod,
    string Text
);

/// <summary>The output of describe-settings.sql. Maps are the lines of pg_ident.conf. A standby has no WAL position.</summary>
internal sealed record ServerSettings(
    int Major,
    bool HasRecipe,
    bool HasHostSocket,
    bool? HasFence,
    bool HasReplicationRole,
    decimal? Wal,
    List<Setting> Settings,
    List<HbaRule> Rules,
    List<string> Maps,
    string[]? RuleErrors = null,
    long? Timeline = null
)
{
    public static ServerSettings Parse(string json) => JsonSerializer.Deserialize(json, SettingsJson.Default.ServerSettings)!;

    public Setting? Find(string name) => Settings.Find(setting => setting.Name == name);
}

internal sealed record SettingsFacts(SwitchRequest Request, ServerSettings Source, ServerSettings Target)
{
    public bool IsBeforePhysicalCopy { get; init; }

    /// <summary>See <see cref="Options.StatedChecksums"/>.</summary>
    public bool? StatedChecksums { get; init; }

    /// <summary>The names in Patroni's dynamic configuration; null without Patroni.</summary>
    public string[]? PatroniParameters { get; init; }

    /// <summary>Whether Patroni already runs this guest's server.</summary>
    public bool HasJoined { get; init; }

    public bool HasIPv6 { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    GenerationMode = JsonSourceGenerationMode.Metadata
)]
[JsonSerializable(typeof(ServerSettings))]
internal sealed partial class SettingsJson : JsonSerializerContext;
