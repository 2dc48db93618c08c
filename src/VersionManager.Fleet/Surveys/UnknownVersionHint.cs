using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet;

/// <summary>Explains a name that no node knows. It may be misspelt, or simply not published yet.</summary>
internal static class UnknownVersionHint
{
    /// <summary>The warning; null if the application and the version are known.</summary>
    public static string? For(string application, Version? version, IReadOnlyList<AppVersionInfo> known)
    {
        Version[] versions =
        [
            .. known.Where(item => item.Application == application).Select(item => item.Version).Distinct().Order(),
        ];
        if (versions.Length > 0)
            return version is null || versions.Contains(version)
                ? null
                : $"None of these nodes knows {application} {version} yet. "
                    + $"Known versions: {string.Join<Version>(", ", versions)}.";

        string unknown = $"None of these nodes knows an application '{application}' yet.";
        string[] names = [.. known.Select(item => item.Application).Distinct().Order(StringComparer.Ordinal)];
        if (names.Length == 0)
            return unknown;
        return Suggest(application, known) is { Length: > 0 } suggestion
            ? unknown + suggestion
            : $"{unknown} Known applications: {string.Join(", ", names)}.";
    }

    /// <summary>A space and a question that names a similar application; empty if there is none, or the name is known.</summary>
    public static string Suggest(string application, IReadOnlyList<AppVersionInfo> known)
    {
        string[] names = [.. known.Select(item => item.Application).Distinct().Order(StringComparer.Ordinal)];
        return names.Length > 0 && !names.Contains(application) && NearestName.Find(application, names) is { } nearest
            ? $" Did you mean '{nearest}'?"
            : "";
    }
}
