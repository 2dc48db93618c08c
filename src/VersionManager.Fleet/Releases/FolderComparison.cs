using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Compares a release folder with its manifest.</summary>
/// <remarks>Modes and empty folders only cause warnings: Git and ZIP files lose them, and nodes use the manifest's.</remarks>
internal static class FolderComparison
{
    private const string Remedy = "Restore it, or run New-AppRelease -Force.";

    public static IEnumerable<Finding> Find(ReleaseFolder release, IEnumerable<string> exclude, CancellationToken cancellation)
    {
        ReleaseManifest manifest = release.Manifest;
        foreach (ReleaseFile file in manifest.Files)
        {
            cancellation.ThrowIfCancellationRequested();
            if (Compare(manifest, file, Entry(file.Path)) is { } finding)
                yield return finding;
        }
        foreach (ReleaseLink link in manifest.Links.Where(link => Entry(link.Path).LinkTarget != link.Target))
            yield return Finding.Error($"'{link.Path}' is no longer a symbolic link to '{link.Target}'. {Remedy}");
        foreach (string folder in manifest.EmptyFolders.Where(folder => !Directory.Exists(Path.Combine(release.Path, folder))))
            yield return Finding.Warning($"The empty folder '{folder}' is missing. Nodes will create it.");
        HashSet<string> listed = [.. TreeIndex.PathsOf(manifest), .. TreeIndex.FoldersOf(manifest)];
        IEnumerable<string> unlisted = FolderScan
            .Entries(release.Path, exclude)
            .Where(entry => !manifest.IsInScratch(entry.Path))
            .SelectMany(entry => TreeIndex.ParentsOf(entry.Path).Append(entry.Path).SkipWhile(listed.Contains).Take(1));
        foreach (string path in unlisted.Distinct())
            yield return Finding.Warning($"'{path}' is not in release.json and will not be published.");

        LocalEntry Entry(string path) => new(path, new FileInfo(Path.Combine(release.Path, path)));
    }

    private static Finding? Compare(ReleaseManifest manifest, ReleaseFile file, LocalEntry entry)
    {
        if (!entry.IsRegularFile())
            return Finding.Error(
                $"'{file.Path}' is {(Path.Exists(entry.Info.FullName) ? "not a regular file" : "missing")}. {Remedy}"
            );
        using FileStream content = File.OpenRead(entry.Info.FullName);
        if (content.Length != file.Size || ContentDigest.Hex(content) != file.Sha256)
            return Finding.Error($"'{file.Path}' has changed since the release was made. {Remedy}");
        string mode = LocalFileMode.Of(entry.Info.FullName);
        bool isEqual = mode == file.Mode || LocalFileMode.In(manifest, file with { Mode = mode }).Mode == file.Mode;
        return isEqual ? null : Finding.Warning($"'{file.Path}' has mode {mode}. Nodes will use {file.Mode}.");
    }
}
