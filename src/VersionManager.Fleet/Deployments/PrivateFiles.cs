using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Deployments;

/// <summary>Keeps the operator's keys and other local files out of a release.</summary>
/// <param name="folder">The release's folder.</param>
/// <param name="paths">Full paths, inside or outside it. Half of an SSH key stands for both halves.</param>
internal sealed class PrivateFiles(string folder, IEnumerable<string> paths)
{
    public static readonly Rule PrivateKeyInRelease = Rule.Warning(
        Harm.Access,
        "The release includes the private key '{path}', which every node and the application could then use.",
        "Add it to Release.Exclude."
    );

    private const int MaximalLinks = 40;
    private const int LargestKey = 16 << 10;

    private readonly string[] _inside =
    [
        .. paths
            .SelectMany(path => new[] { path, path.EndsWith(".pub", StringComparison.Ordinal) ? path[..^4] : path + ".pub" })
            .Where(Path.Exists)
            .SelectMany(path => new[] { Path.GetRelativePath(folder, path), Path.GetRelativePath(Real(folder), Real(path)) })
            .Select(path => path.Replace(Path.DirectorySeparatorChar, '/').TrimEnd('/'))
            .Where(path => !Path.IsPathRooted(path) && path.Split('/')[0] is not ("." or ".."))
            .Distinct(),
    ];

    /// <summary>Exclusion patterns that match exactly these files.</summary>
    public IEnumerable<string> Patterns =>
        _inside.Select(path => "/" + string.Concat(path.Select(c => c is '*' or '?' or '[' or ' ' ? $"[{c}]" : $"{c}")));

    /// <summary>One of these files that a release has; null if it has none.</summary>
    public string? FindIn(ReleaseManifest release) =>
        release
            .Files.SelectMany(file => TreeIndex.ParentsOf(file.Path).Append(file.Path))
            .Intersect(_inside, OperatingSystem.IsLinux() ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault();

    /// <summary>The private keys near the top of a release, such as those of another environment's inventory.</summary>
    public IEnumerable<Finding> KeysIn(ReleaseManifest release) =>
        from file in release.Files
        where file.Size < LargestKey && file.Path.AsSpan().Count('/') <= 2
        let path = Path.Combine(folder, file.Path)
        where
            File.Exists(path)
            && File.ReadLines(path).FirstOrDefault()?.EndsWith("PRIVATE KEY-----", StringComparison.Ordinal) == true
        select PrivateKeyInRelease.Of(file.Path) with
        {
            Subjects = [file.Path],
        };

    // The path without symbolic links.
    private static string Real(string path, int links = 0)
    {
        if (Path.GetDirectoryName(path) is not { } parent || links == MaximalLinks)
            return path;
        parent = Real(parent, links);
        path = Path.Combine(parent, Path.GetFileName(path));
        return new FileInfo(path).LinkTarget is { } target ? Real(Path.GetFullPath(target, parent), links + 1) : path;
    }
}
