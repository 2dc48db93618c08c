using VersionManager.Contracts;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Users;

namespace VersionManager.Guests.Launch;

/// <summary>The folder in memory that an application's versions share with its pooler. Shadows do not have it.</summary>
internal static class PoolerFolder
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>The guest's mount; none if its release cannot run a pooler.</summary>
    public static LaunchBind[] Binds(Guest guest) =>
        guest.Spec is { Shadow: null, IsOneOff: false, Isolation: Isolation.Namespace }
        && File.Exists(Path.Combine(guest.Spec.ReleaseTree, PoolerName.Program))
            ? [new LaunchBind(PathOf(guest.Folders.Options.RunFolder, guest.Application), GuestLayout.Pooler, ReadOnly: false)]
            : [];

    /// <summary>Creates the folder if the guest needs it. It belongs to the pooler's user.</summary>
    public static void Create(Guest guest, HostUser user)
    {
        if (Binds(guest) is not [{ Source: var path }] || (Directory.Exists(path) && !PoolerName.IsPooler(guest.Application)))
            return;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!, Private);
        Directory.CreateDirectory(path, Private);
        ProcessCalls.ChangeOwner(path, user.Id, user.Group);
    }

    /// <summary>Deletes the files, among which are secrets. The folder stays, because versions have it mounted.</summary>
    public static void Empty(string runFolder, string application)
    {
        string path = PathOf(runFolder, application);
        foreach (string entry in Directory.Exists(path) ? Directory.GetFileSystemEntries(path) : [])
        {
            if (Directory.Exists(entry))
                FolderTree.Delete(entry);
            else
                File.Delete(entry);
        }
    }

    private static string PathOf(string runFolder, string application) =>
        Path.GetFullPath(Path.Combine(runFolder, "poolers", PoolerName.ApplicationOf(application)));
}
