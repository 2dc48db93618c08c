using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Warns of valid entries that are probably mistakes: repositories, and links that work only on this machine.</summary>
internal static class ContentChecks
{
    public static IEnumerable<Finding> Find(string folder, ReleaseManifest manifest) =>
        Repositories(manifest).Concat(Links(folder, manifest)).Select(Finding.Warning);

    /// <summary>Whether an absolute path is in the release folder, which the guest sees elsewhere.</summary>
    public static bool IsBuildPath(string folder, ReleaseManifest manifest, string path) =>
        ReleaseRules.Covers(Path.TrimEndingDirectorySeparator(folder), path) && !ReleaseRules.Covers(manifest.Path, path);

    private static IEnumerable<string> Repositories(ReleaseManifest manifest) =>
        TreeIndex
            .PathsOf(manifest)
            .SelectMany(path => TreeIndex.ParentsOf(path).Append(path))
            .Where(path => Path.GetFileName(path) is ".git" or ".hg" or ".svn")
            .Distinct()
            .Select(path =>
                $"The release includes '{path}', which may hold a repository's history and credentials. "
                + $"Leave it out with -Exclude {Path.GetFileName(path)} or a line in {IgnoreRules.FileName}."
            );

    private static IEnumerable<string> Links(string folder, ReleaseManifest manifest)
    {
        foreach ((string path, string target) in manifest.Links)
        {
            if (IsBuildPath(folder, manifest, target))
                yield return $"The link '{path}' points to '{target}', "
                    + $"but the guest has these files in {manifest.Path}. Make it relative.";
            else if (LeavesTree(path, target))
                yield return $"The link '{path}' points to '{target}', outside the release. Its target is not included.";
        }
    }

    private static bool LeavesTree(string path, string target) =>
        target is [_, ':', '/', ..] || target.Split('/').TakeWhile(name => name == "..").Count() > path.AsSpan().Count('/');
}
