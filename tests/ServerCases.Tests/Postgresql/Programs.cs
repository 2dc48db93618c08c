namespace VersionManager.ServerCases.Postgresql;

/// <summary>The folders of the servers under test. VM_OLDER_POSTGRESQL and VM_NEWER_POSTGRESQL choose other versions.</summary>
public static class Programs
{
    public static string? OlderVersion => Environment.GetEnvironmentVariable("VM_OLDER_POSTGRESQL") is [_, ..] set ? set : null;

    public static string? NewerVersion => Environment.GetEnvironmentVariable("VM_NEWER_POSTGRESQL") is [_, ..] set ? set : null;

    public static string Older =>
        OlderVersion is null ? Servers.DebianPostgresql : Servers.FromConda($"postgresql={OlderVersion}");

    /// <summary>For a test that also works within one major version.</summary>
    public static string NewerOrDebian => Newer(Servers.DebianPostgresql);

    /// <summary>Without micromamba and a fallback, this skips the test.</summary>
    public static string Newer(string? fallback = null) => Servers.FromConda($"postgresql={NewerVersion ?? "18"}", fallback);
}
