using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Tools;
using VersionManager.Kernel.Users;
using VersionManager.Storage;

namespace VersionManager.Guests.Launch;

/// <summary>Creates state and shared folders from what a release has at their paths, as Docker does for volumes.</summary>
internal static class StateSeeder
{
    // Two versions may start at the same time.
    private static readonly SemaphoreSlim Sharing = new(1);

    /// <summary>Seeds the folders that do not exist yet. After a crash, each is either complete or missing.</summary>
    public static async Task SeedAsync(Guest guest, HostUser user, ToolRunner tools, CancellationToken cancellation)
    {
        string? root = ReleaseRoot.FolderOf(guest.Spec);
        foreach ((int index, string path) in guest.Spec.Manifest.State.Index())
        {
            string state = guest.Folders.Storage.Location(index);
            if (!Directory.Exists(state) && InRoot(path) is { } source)
                await CopyAsync(source, guest.Folders.Storage.Staging, state, ownsAll: false);
        }
        if (guest.Spec.Shadow is not null || HostFolders.GrantsOf(guest, FolderKind.Shared) is not [_, ..] shared)
            return;
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(Sharing, cancellation);
        foreach (GrantedPath grant in Pending(guest))
        {
            string? inTree = guest.Spec.Manifest.PathInTree(grant.GuestPath);
            string? source = inTree is null ? InRoot(grant.GuestPath) : Folder(guest.Spec.ReleaseTree, "/" + inTree);
            // Other users may be able to write to the parent of a folder that the operator has named.
            if (grant.IsAutomatic && source is not null && !Directory.Exists(grant.HostPath))
                await CopyAsync(source, grant.HostPath + "%seed", grant.HostPath, ownsAll: inTree is not null);
            else
                CreateEmpty(grant.HostPath, user);
            guest.Folders.Options.Grants!.MarkCreated(grant);
        }
        foreach (GrantedPath outer in shared.Where(grant => grant.IsAutomatic))
        {
            foreach (GrantedPath inner in shared.Where(grant => HostFolders.IsInside(grant, outer)))
                FolderHandle.Create(outer.HostPath + inner.GuestPath[outer.GuestPath.Length..]).Dispose();
        }

        string? InRoot(string path) => root is null ? null : Folder(root, path);

        async Task CopyAsync(string source, string staging, string target, bool ownsAll)
        {
            FolderTree.Delete(staging);
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            // The tree's files with the same content are hard links of each other.
            await tools.CheckAsync(
                "cp",
                [
                    "--archive",
                    ownsAll ? "--no-preserve=links" : "--preserve=links",
                    "--reflink=auto",
                    "--no-target-directory",
                    source,
                    staging,
                ],
                timeout: guest.Folders.Options.UnpackTimeout,
                cancellation: cancellation
            );
            if (ownsAll)
                HandOver(new DirectoryInfo(staging), user);
            else if (user.Id != 0 && FileOwner.Of(staging) != user.Id)
                ProcessCalls.ChangeOwner(staging, user.Id, user.Group);
            FolderSync.FlushFileSystem(staging);
            DurableRename.Folder(staging, target);
        }
    }

    private static GrantedPath[] Pending(Guest guest) =>
        [.. HostFolders.GrantsOf(guest, FolderKind.Shared).Where(grant => grant.IsPending)];

    private static string? Folder(string root, string path) =>
        RootedPath.Resolve(root, path) is var folder && Directory.Exists(folder) ? folder : null;

    // Only a folder that this call has made changes its owner: another user may have renamed one of root's to that path.
    private static void CreateEmpty(string path, HostUser user)
    {
        using FolderHandle folder = FolderHandle.Create(path);
        if (folder.IsNew && !Directory.EnumerateFileSystemEntries(folder.PathOf("")).Any())
        {
            // The host's users must neither read uploads nor run a set-user-id program that the guest leaves there.
            File.SetUnixFileMode(folder.PathOf("."), (UnixFileMode)0b111_000_000);
            ProcessCalls.ChangeOwner(folder.PathOf("."), user.Id, user.Group);
        }
        FolderSync.FlushFileSystem(folder.PathOf(""));
    }

    // All files of a release's tree belong to root.
    private static void HandOver(FileSystemInfo entry, HostUser user)
    {
        if (entry.LinkTarget is not null)
            return;
        ProcessCalls.ChangeOwner(entry.FullName, user.Id, user.Group);
        entry.UnixFileMode |= UnixFileMode.UserWrite;
        foreach (FileSystemInfo inner in (entry as DirectoryInfo)?.GetFileSystemInfos() ?? [])
            HandOver(inner, user);
    }
}
