using System.Globalization;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Users;

namespace VersionManager.Guests.Launch;

/// <summary>The folders in a release's <c>scratch</c>. They are on disk, because logs would fill the guest's memory.</summary>
internal static class ScratchFolders
{
    private const UnixFileMode Private = (UnixFileMode)0b111_000_000,
        Readable = (UnixFileMode)0b111_101_101,
        Temporary = (UnixFileMode)0b1_111_111_111;

    /// <summary>The guest's mounts.</summary>
    public static IEnumerable<LaunchBind> Binds(Guest guest) =>
        (guest.Spec.Manifest.Scratch ?? []).Select(
            (path, index) =>
                new LaunchBind(Path.Combine(guest.Folders.Scratch, index.ToString(CultureInfo.InvariantCulture)), path, false)
        );

    /// <summary>Creates the folders without files, but with the subfolders that the release has there, such as
    /// <c>tmp/pids</c>.</summary>
    public static void Create(Guest guest, HostUser user)
    {
        FolderTree.Delete(guest.Folders.Scratch);
        foreach (LaunchBind bind in Binds(guest))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(guest.Folders.Scratch)!, Private);
            foreach (string folder in Subfolders(guest, bind.Target).Prepend("").Select(name => Path.Join(bind.Source, name)))
            {
                // A program that starts as root may switch to any user.
                Directory.CreateDirectory(folder).UnixFileMode = user.Id == 0 ? Temporary : Readable;
                ProcessCalls.ChangeOwner(folder, user.Id, user.Group);
            }
        }
    }

    private static IEnumerable<string> Subfolders(Guest guest, string path) =>
        guest.Spec.Manifest.PathInTree(path) is { } inner
        && new DirectoryInfo(RootedPath.Resolve(guest.Spec.ReleaseTree, inner)) is { Exists: true } folder
            ? folder.EnumerateDirectories().Where(entry => entry.LinkTarget is null).Select(entry => entry.Name)
            : [];
}
