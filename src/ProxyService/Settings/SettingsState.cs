using System.Text.Json.Serialization;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Settings;

/// <summary>The content of <c>state/settings.json</c>.</summary>
/// <param name="Format">The file's format.</param>
/// <param name="Settings">The current settings of all applications.</param>
/// <param name="FormerSecrets">Replaced and removed secrets, oldest first. Logs and running guests may still have them.</param>
/// <param name="Gateways">The settings of gateways; null for none.</param>
/// <param name="Histories">The earlier settings of applications; null for none.</param>
internal sealed record SettingsState(
    int Format,
    IReadOnlyList<Setting> Settings,
    IReadOnlyList<Setting> FormerSecrets,
    IReadOnlyList<GatewaySettings>? Gateways = null,
    IReadOnlyList<SettingHistory>? Histories = null
) : IVersionedState;

/// <summary>The JSON serialization of <c>state/settings.json</c>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(SettingsState))]
internal sealed partial class SettingsJson : JsonSerializerContext;
