using System.Globalization;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;

namespace VersionManager.ProxyService.Folders;

/// <summary>Shows state folders to the host's users, who cannot enter the daemon's folder, and links paths to them.</summary>
/// <remarks>A mount at the host path would be simpler, but a package's purge would delete the data through it.</remarks>
internal sealed class DataViews(string runFolder)
{
    private readonly string _root = GuestFolders.ViewsIn(runFolder);

    /// <summary>The error for a host path that is in use.</summary>
    public static IOException Occupied() => new("Other files are there. Move them away.");

    /// <summary>The folder of an application's views.</summary>
    public string FolderOf(string application) => Path.Combine(_root, application);

    /// <summary>Whether a host path is a link to one of an application's views.</summary>
    public bool IsLink(string application, string path) =>
        new FileInfo(path).LinkTarget is { } target && ReleaseRules.Covers(FolderOf(application), target);

    /// <summary>Whether a state folder is in its view.</summary>
    public bool Shows(string application, StateFolder state) =>
        FileStatus.Read(state.Path, followsLink: false) is { } folder
        && folder == FileStatus.Read(ViewOf(application, state.Index), followsLink: true);

    /// <summary>Puts a state folder into its view, in place of another version's.</summary>
    public void Show(string application, StateFolder state)
    {
        string view = ViewOf(application, state.Index);
        foreach (string parent in new[] { _root, Path.GetDirectoryName(view)! })
            Directory.CreateDirectory(parent).UnixFileMode = (UnixFileMode)0b111_101_101;
        Remove(view);
        // A mount would bypass the modes of its parents.
        if (state.IsOperators)
        {
            File.CreateSymbolicLink(view, state.Path);
            return;
        }
        using FolderHandle source = FolderHandle.Find(state.Path) ?? throw new IOException($"{state.Path} is missing.");
        Directory.CreateDirectory(view, UnixFileMode.None);
        ProcessCalls.Mount(source.PathOf("."), view, null, MountFlags.Bind, null);
        const MountFlags Data = MountFlags.NoSetUser | MountFlags.NoDevices | MountFlags.NoExecute;
        ProcessCalls.Mount(null, view, null, MountFlags.Bind | MountFlags.Remount | Data, null);
    }

    /// <summary>Makes a host path lead to a view.</summary>
    /// <exception cref="IOException">Something else is at that path.</exception>
    public void Link(ImportedData data, string path, int index)
    {
        string target = ViewOf(data.Key.Application, index) + data.Subfolder;
        using FolderHandle? parent = FolderHandle.Find(Path.GetDirectoryName(path)!);
        // A purge has deleted the package's folder.
        if (parent?.PathOf(Path.GetFileName(path)) is not { } entry || new FileInfo(entry).LinkTarget == target)
            return;
        if (FileStatus.Read(entry, followsLink: false) is not null)
            throw Occupied();
        File.CreateSymbolicLink(entry, target);
    }

    /// <summary>Removes an application's link, if that is at the path.</summary>
    public void Unlink(string application, string path)
    {
        using FolderHandle? parent = FolderHandle.Find(Path.GetDirectoryName(path)!);
        if (parent?.PathOf(Path.GetFileName(path)) is { } entry && IsLink(application, entry))
            File.Delete(entry);
    }

    /// <summary>Removes all links and views of an application.</summary>
    public void Withdraw(ImportedData data)
    {
        foreach (string path in data.Places)
            Unlink(data.Key.Application, path);
        string folder = FolderOf(data.Key.Application);
        if (!Directory.Exists(folder))
            return;
        Array.ForEach(Directory.GetFileSystemEntries(folder), Remove);
        Directory.Delete(folder);
        if (Directory.GetFileSystemEntries(_root) is [])
            Directory.Delete(_root);
    }

    private static void Remove(string view)
    {
        if (new FileInfo(view).LinkTarget is not null)
            File.Delete(view);
        else if (Directory.Exists(view))
        {
            ProcessCalls.Unmount(view);
            Directory.Delete(view);
        }
    }

    private string ViewOf(string application, int index) =>
        Path.Combine(FolderOf(application), index.ToString(CultureInfo.InvariantCulture));
}
