namespace VersionManager.Contracts;

/// <summary>The application name of the guest that runs an application's connection pooler. No release can have it.</summary>
public static class PoolerName
{
    /// <summary>The file of a release that starts the pooler.</summary>
    public const string Program = "recipe/pooler-start.sh";

    /// <summary>The variable that asks for a pooler, in a release or a setting.</summary>
    public const string PortVariable = "POOLER_PORT";

    private const string Suffix = ".pooler";

    /// <summary>The name of an application's pooler.</summary>
    public static string Of(string application) => application + Suffix;

    /// <summary>Whether a name is that of a pooler.</summary>
    public static bool IsPooler(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>The real application behind a name of either kind.</summary>
    public static string ApplicationOf(string name) => IsPooler(name) ? name[..^Suffix.Length] : name;
}
