using System.Reflection;

namespace VersionManager.ProxyService.Metrics;

/// <summary>Facts that do not change while the daemon runs.</summary>
/// <param name="Version">The version of the daemon's file, without the commit that it was built from.</param>
/// <param name="Started">When the daemon started.</param>
internal sealed record DaemonFacts(string Version, DateTimeOffset Started)
{
    private const int ShortCommit = 7;

    /// <summary>The version of this file.</summary>
    public static string OwnVersion { get; } =
        typeof(DaemonFacts).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0";

    /// <summary>The version, and what the project file has recorded of the build: the commit, or <c>quick</c>.</summary>
    public static string OwnFullBuild { get; } =
        AppContext.GetData("VersionManager.Build") is string build ? $"{OwnVersion}+{build}" : OwnVersion;

    /// <summary>The version of this file and, if it was built in a Git checkout, the commit: <c>0.2.0+1a2b3c4</c>.</summary>
    public static string OwnBuild { get; } = Abbreviate(OwnFullBuild);

    private static string Abbreviate(string build) =>
        build.Split('+') is [string version, { Length: > ShortCommit } commit] ? $"{version}+{commit[..ShortCommit]}" : build;
}
