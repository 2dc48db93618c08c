namespace VersionManager.Contracts.Control;

/// <summary>Messages about settings that the daemon and the module share.</summary>
public static class SettingText
{
    /// <summary>Says which settings were restored, and how to get the newer values back.</summary>
    public static string Restored(string application, IReadOnlyList<string> names) =>
        $"Restored the settings of {application} that last worked: {string.Join(", ", names)}. If a change must stay, such as a "
        + $"rotated password, run Set-AppSetting {application} {(names is [var name] ? name : "NAME")} -Reapply.";
}
