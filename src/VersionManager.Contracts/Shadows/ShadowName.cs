namespace VersionManager.Contracts.Shadows;

/// <summary>
/// The application name that a shadow has in folders and on the wire. No release can have it, so a shadow shares no state folder
/// with a real version, and its flows reach only other shadows.
/// </summary>
public static class ShadowName
{
    private const string Suffix = ".shadow";

    /// <summary>The name of an application's shadows.</summary>
    public static string Of(string application) => application + Suffix;

    /// <summary>The key of a version's shadow guest.</summary>
    public static ReleaseKey Of(ReleaseKey key) => key with { Application = Of(key.Application) };

    /// <summary>Whether a name is that of shadows.</summary>
    public static bool IsShadow(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>The real application behind a name of either kind.</summary>
    public static string ApplicationOf(string name) => IsShadow(name) ? name[..^Suffix.Length] : name;
}
