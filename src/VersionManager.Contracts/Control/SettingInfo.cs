using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Control;

/// <summary>An application's setting on one node: <c>GET /v1/settings</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Name">The name of the environment variable.</param>
/// <param name="Value">Its value; null for a secret.</param>
/// <param name="IsSecret">Whether the value is hidden.</param>
/// <param name="Changed">When it was last set.</param>
public sealed record SettingInfo(string Application, string Name, string? Value, bool IsSecret, DateTimeOffset Changed)
{
    /// <summary>The running versions that get the value only at their next start; null for none.</summary>
    public IReadOnlyList<Version>? PendingIn { get; init; }
}

/// <summary>Adds or replaces a setting: <c>PUT /v1/settings/{application}/{name}</c>.</summary>
/// <param name="Value">The value.</param>
/// <param name="IsSecret">Whether to hide the value.</param>
public sealed record SetSettingRequest(string Value, bool IsSecret = false)
{
    /// <summary>Whether the value stays when a restart or rollout fails.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NoRollback { get; init; }

    /// <summary>Omits the value.</summary>
    public override string ToString() => nameof(SetSettingRequest);
}
