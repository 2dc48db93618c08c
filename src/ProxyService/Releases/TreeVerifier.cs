using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Releases;

/// <summary>Compares a tree with its manifest. It descends only into real folders, so it reads nothing through a link.</summary>
internal static class TreeVerifier
{
    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0 };

    /// <summary>Every difference between <paramref name="tree"/> and <paramref name="manifest"/>; empty when they
    /// agree.</summary>
    public static async Task<IReadOnlyList<TreeFault>> FindFaultsAsync(
        string tree,
        ReleaseManifest manifest,
        CancellationToken cancellation
    )
    {
        var faults = new List<TreeFault>();
        var index = new TreeIndex(manifest);
        IReadOnlySet<string> folders = TreeIndex.FoldersOf(manifest);
        HashSet<string> missing = [.. TreeIndex.PathsOf(manifest)];
        var pending = new Stack<string>(Directory.Exists(tree) ? [""] : []);
        while (pending.TryPop(out string? prefix))
        {
            var folder = new DirectoryInfo(Path.Combine(tree, prefix));
            foreach (FileSystemInfo entry in folder.EnumerateFileSystemInfos("*", Everything))
            {
                cancellation.ThrowIfCancellationRequested();
                string path = prefix + entry.Name;
                missing.Remove(path);
                if (entry is DirectoryInfo { LinkTarget: null } && folders.Contains(path))
                    pending.Push(path + "/");
                else if (await CheckEntryAsync(entry, path) is { } fault)
                    faults.Add(new TreeFault(path, fault));
            }
        }
        faults.AddRange(missing.Select(path => new TreeFault(path, "is missing") { IsMissing = true }));
        return [.. faults.OrderBy(fault => fault.Path, StringComparer.Ordinal)];

        async Task<string?> CheckEntryAsync(FileSystemInfo entry, string path)
        {
            if (index.Files.TryGetValue(path, out ReleaseFile? file))
                return await CheckAsync(entry.FullName, file, cancellation);
            if (index.Links.TryGetValue(path, out string? target))
                return entry.LinkTarget == target ? null : $"is not a symbolic link to '{target}'";
            return folders.Contains(path) ? "is not a folder" : "is not in the manifest";
        }
    }

    /// <summary>How one file differs from the manifest; null when it does not.</summary>
    public static async Task<string?> CheckAsync(string path, ReleaseFile file, CancellationToken cancellation)
    {
        var info = new FileInfo(path);
        if (info.LinkTarget is not null)
            return "is a symbolic link";
        if (!info.Exists)
            return "is missing";
        if ((info.Attributes & (FileAttributes.Device | FileAttributes.Directory)) != 0)
            return "is no regular file";
        if (info.Length != file.Size)
            return $"has {info.Length} bytes instead of {file.Size}";
        if (info.UnixFileMode != FileModes.Of(file))
            return $"has mode {FileModes.Text(info.UnixFileMode)} instead of {file.Mode}";
        return await FileDigest.ComputeAsync(path, cancellation) == file.Sha256 ? null : "does not have the manifest's SHA-256";
    }
}
