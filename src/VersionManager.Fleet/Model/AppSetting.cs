using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>An application's setting on one node.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Application">The application's name.</param>
/// <param name="Name">The name of the environment variable.</param>
/// <param name="Value">Its value; null for a secret.</param>
/// <param name="IsSecret">Whether the value is hidden.</param>
/// <param name="Changed">When it was last set.</param>
public sealed record AppSetting(
    string Node,
    string Application,
    string Name,
    string? Value,
    bool IsSecret,
    DateTimeOffset Changed
)
{
    /// <summary>The running versions that get the value only at their next start; null for none.</summary>
    public IReadOnlyList<Version>? PendingIn { get; init; }

    internal static AppSetting Of(string node, SettingInfo setting) =>
        new(node, setting.Application, setting.Name, setting.Value, setting.IsSecret, setting.Changed)
        {
            PendingIn = setting.PendingIn,
        };
}
