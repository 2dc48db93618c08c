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

    /// <summary>Renames the folders such as <c>tmp</c>, so that they outlast the guest. Its mounts follow them.</summary>
    /// <returns>The mounts, with their new sources.</returns>
    public static IReadOnlyList<LaunchBind> SetAsideTemporary(Guest guest)
    {
        List<LaunchBind> kept = [];
        foreach (LaunchBind bind in Binds(guest).Where(bind => VolatileFiles.IsTemporary(bind.Target)))
        {
            // Not by slot, because the next guest may get that at once.
            string name = $"{guest.Application}-{guest.Version}-{Path.GetFileName(bind.Source)}",
                aside = Path.Combine(Path.GetDirectoryName(guest.Folders.Scratch)!, name);
            kept.Add(bind with { Source = aside });
            // An interrupted stop has renamed it already.
            if (!Directory.Exists(bind.Source))
                continue;
            FolderTree.Delete(aside);
            Directory.Move(bind.Source, aside);
        }
        return kept;
    }

    private static IEnumerable<string> Subfolders(Guest guest, string path) =>
        guest.Spec.Manifest.PathInTree(path) is { } inner
        && new DirectoryInfo(RootedPath.Resolve(guest.Spec.ReleaseTree, inner)) is { Exists: true } folder
            ? folder.EnumerateDirectories().Where(entry => entry.LinkTarget is null).Select(entry => entry.Name)
            : [];
}
