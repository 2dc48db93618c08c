using System.Text.RegularExpressions;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Repositories and <c>.env</c> files, which a release has only if a pattern names them.</summary>
internal static partial class LocalFiles
{
    private const int LargestFile = 256 << 10,
        Shown = 8;

    /// <summary>The patterns that name all of them.</summary>
    public static IReadOnlyList<string> All { get; } = ["!.git", "!.hg", "!.svn", "!.env", "!.env.*"];

    /// <summary>The text that a pattern must contain to name the entry; null for an ordinary entry.</summary>
    public static string? KindOf(LocalEntry entry) =>
        entry.Info.Name switch
        {
            ".git" or ".hg" or ".svn" => entry.Info.Name,
            // A folder of that name is a Python environment.
            var name when entry.Info is FileInfo && IsEnvironmentFile(name) => ".env",
            _ => null,
        };

    /// <summary>Says what was left out; null for nothing.</summary>
    public static string? Describe(IReadOnlyList<string> leftOut) =>
        leftOut is []
            ? null
            : $"Left out of the release: {Some(leftOut)}. "
                + (leftOut.Any(IsEnvironmentFile) ? "Give the application such values as settings or secrets. " : "")
                + $"To include one, name it: -Exclude '!{leftOut.FirstOrDefault(IsEnvironmentFile) ?? leftOut[0]}'.";

    /// <summary>An error for each file that the application would load, and whose variables it does not get otherwise.</summary>
    /// <param name="folder">The application's folder.</param>
    /// <param name="release">The release, with its files.</param>
    /// <param name="leftOut">The paths that no pattern has named.</param>
    /// <param name="settings">The names of the settings and secrets that the nodes get.</param>
    public static IEnumerable<Finding> FindMissingValues(
        string folder,
        ReleaseManifest release,
        IEnumerable<string> leftOut,
        IEnumerable<string> settings
    ) =>
        from path in leftOut
        where LoadedInProduction().IsMatch(path) && !Dependency().IsMatch(path)
        let names = Variable().Matches(Read(folder, path)).Select(match => match.Groups[1].Value)
        let missing = names.Except(release.Environment.Keys).Except(settings).ToArray()
        where missing.Length > 0
        let reader = FindReader(folder, release, path[..(path.LastIndexOf('/') + 1)])
        where reader is not null
        select Finding.Error(
            $"'{path}' is left out, but {reader} seems to load it, so the application would run without {Some(missing)}. "
                + "Set them with -Environment, or in a deployment file's Settings or Secrets. If the nodes have them from "
                + $"Set-AppSetting, or do not need them, add -Exclude '{path}'. To ship the file, add -Exclude '!{path}'."
        );

    private static bool IsEnvironmentFile(string path) =>
        Path.GetFileName(path).Split('.') is ["", "env", .. var suffixes]
        && !suffixes.Any(suffix => suffix.ToLowerInvariant() is "example" or "sample" or "template" or "dist" or "defaults");

    private static string? FindReader(string folder, ReleaseManifest release, string prefix)
    {
        if (prefix == "" && release.Start.Concat(release.Worker ?? []).Any(word => Loader().IsMatch(" " + word)))
            return "the command line";
        IEnumerable<string> readers =
            from file in release.Files
            where file.Path.StartsWith(prefix, StringComparison.Ordinal) && file.Path[prefix.Length..].Count(c => c == '/') <= 2
            where Source().IsMatch(file.Path) && !Dependency().IsMatch(file.Path) && Loader().IsMatch(Read(folder, file.Path))
            select $"'{file.Path}'";
        return readers.FirstOrDefault();
    }

    // A named pipe, as password managers make for .env, has no length and must not be opened.
    private static string Read(string folder, string path)
    {
        var file = new FileInfo(Path.Combine(folder, path));
        return
            (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is FileInfo { Exists: true, Length: > 0 and <= LargestFile }
            ? File.ReadAllText(file.FullName)
            : "";
    }

    private static string Some(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(Shown)) + (names.Count > Shown ? $" and {names.Count - Shown} more" : "");

    [GeneratedRegex(@"(^|/)\.env(\.prod(uction)?)?(\.local)?$")]
    private static partial Regex LoadedInProduction();

    [GeneratedRegex(@"(^|/)(node_modules|vendor|site-packages|recipe|tests?|spec)/")]
    private static partial Regex Dependency();

    [GeneratedRegex(@"^[ \t]*(?:export[ \t]+)?([A-Za-z_][A-Za-z0-9_]*)[ \t]*=[ \t]*\S", RegexOptions.Multiline)]
    private static partial Regex Variable();

    [GeneratedRegex(
        @"\.([cm]?js|ts|py|rb|php|sh|go|csproj)$"
            + @"|(^|/)((package|composer)\.json|Gemfile|requirements[^/]*\.txt|(pyproject|Cargo)\.toml|go\.mod|bunfig\.toml)$"
    )]
    private static partial Regex Source();

    [GeneratedRegex(
        @"dot(net)?env|loadEnvFile|django-environ|python-decouple|laravel/framework|""next"":|[ ""'=/]\.env\b(?!/)",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Loader();
}
