using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Releases;

/// <summary>The folders and links of a tree. They are created from the manifest, never transferred.</summary>
internal static class TreeFolders
{
    private const UnixFileMode Readable =
        UnixFileMode.UserRead
        | UnixFileMode.UserWrite
        | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherExecute;

    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0 };

    /// <summary>Creates the missing folders and links. The tree must contain nothing that differs from the manifest.</summary>
    public static void Create(string tree, ReleaseManifest manifest)
    {
        Make(tree);
        foreach (string folder in TreeIndex.FoldersOf(manifest))
            Make(Path.Combine(tree, folder));
        foreach (ReleaseLink link in manifest.Links)
        {
            var entry = new FileInfo(Path.Combine(tree, link.Path));
            if (entry.LinkTarget is null)
                entry.CreateAsSymbolicLink(link.Target);
        }
    }

    /// <summary>Makes of a folder in which a release was assembled one that guests may have below them: with nothing else in it,
    /// and no folder that anybody but root may write to, whatever another node sent.</summary>
    /// <param name="folder">A folder with <c>release.json</c>, its signature if it has one, and a verified <c>tree</c>.</param>
    /// <param name="manifest">The release's manifest.</param>
    public static void Seal(string folder, ReleaseManifest manifest)
    {
        foreach (FileSystemInfo entry in new DirectoryInfo(folder).EnumerateFileSystemInfos("*", Everything))
        {
            if (entry.Name is WellKnown.ManifestName or ReleaseSignature.FileName or "tree")
                continue;
            if (entry is DirectoryInfo { LinkTarget: null } extra)
                extra.Delete(recursive: true);
            else
                entry.Delete();
        }
        File.SetUnixFileMode(folder, Readable);
        // A release's environment may have passwords.
        File.SetUnixFileMode(Path.Combine(folder, WellKnown.ManifestName), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        string tree = Path.Combine(folder, "tree");
        File.SetUnixFileMode(tree, Readable);
        foreach (string below in TreeIndex.FoldersOf(manifest))
            File.SetUnixFileMode(Path.Combine(tree, below), Readable);
    }

    private static void Make(string folder)
    {
        if (Directory.Exists(folder))
            return;
        Make(Path.GetDirectoryName(folder)!);
        // The process's umask must not decide who can read a release.
        Directory.CreateDirectory(folder);
        File.SetUnixFileMode(folder, Readable);
    }
}
