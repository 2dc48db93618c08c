using VersionManager.Contracts.Releases;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;

namespace VersionManager.ProxyService.Folders;

/// <summary>Links the data path that a later version reports to the imported one, and removes the links of 0.5.0.</summary>
internal sealed class DataLinks(string runFolder)
{
    private readonly string _views = GuestFolders.ViewsIn(runFolder);

    /// <summary>Whether one of the daemon's links is at a path.</summary>
    public bool IsLink(ImportedData data, string path) =>
        IsEarlier(data, path) || new FileInfo(path).LinkTarget == TargetOf(data);

    /// <summary>Creates or removes the link at <see cref="ImportedData.Default"/>.</summary>
    /// <exception cref="IOException">Something else is at that path.</exception>
    public static void SetDefault(ImportedData data, bool isWanted)
    {
        if (data.Default is not { } path || data.Paths.Contains(path))
            return;
        if (!isWanted && new FileInfo(path).LinkTarget == TargetOf(data))
            File.Delete(path);
        if (!isWanted || FileStatus.Read(path + "/.", followsLink: true) == FileStatus.Read(TargetOf(data), followsLink: true))
            return;
        if (FileStatus.Read(path, followsLink: false) is not null)
            throw new IOException("Other files are there. Move them away.");
        File.CreateSymbolicLink(path, TargetOf(data));
    }

    /// <summary>Removes the links that 0.5.0 made at the data paths, and the mounts to which they lead.</summary>
    public void RemoveEarlier(ImportedData data)
    {
        foreach (string path in data.Default is null ? data.Paths : data.Paths.Append(data.Default))
        {
            using FolderHandle? parent = FolderHandle.Find(Path.GetDirectoryName(path)!);
            if (parent?.PathOf(Path.GetFileName(path)) is { } entry && IsEarlier(data, entry))
                File.Delete(entry);
        }
        string folder = Path.Combine(_views, data.Key.Application);
        if (!Directory.Exists(folder))
            return;
        foreach (string view in Directory.GetFileSystemEntries(folder))
        {
            ProcessCalls.Unmount(view);
            if (new FileInfo(view).LinkTarget is null)
                Directory.Delete(view);
            else
                File.Delete(view);
        }
        Directory.Delete(folder);
        if (Directory.GetFileSystemEntries(_views) is [])
            Directory.Delete(_views);
    }

    // The dot tells it from a link that the operator has made.
    private static string TargetOf(ImportedData data) => data.Paths[0] + "/.";

    private bool IsEarlier(ImportedData data, string path) =>
        new FileInfo(path).LinkTarget is { } target && ReleaseRules.Covers(Path.Combine(_views, data.Key.Application), target);
}
