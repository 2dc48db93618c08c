using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Tools;
using VersionManager.Kernel.Users;
using VersionManager.Storage;

namespace VersionManager.Guests.Launch;

/// <summary>Creates state folders from what a release's root has at their paths, as Docker does for volumes.</summary>
internal static class StateSeeder
{
    /// <summary>Seeds the state folders that do not exist yet. After a crash, each is either complete or missing.</summary>
    public static async Task SeedAsync(Guest guest, HostUser user, ToolRunner tools, CancellationToken cancellation)
    {
        if (ReleaseRoot.FolderOf(guest.Spec) is not { } root)
            return;
        string staging = guest.Folders.Storage.Staging;
        foreach ((int index, string path) in guest.Spec.Manifest.State.Index())
        {
            string state = guest.Folders.Storage.Location(index),
                source = RootedPath.Resolve(root, path);
            if (Directory.Exists(state) || !Directory.Exists(source))
                continue;
            FolderTree.Delete(staging);
            Directory.CreateDirectory(Path.GetDirectoryName(state)!);
            await tools.CheckAsync(
                "cp",
                ["--archive", "--reflink=auto", "--no-target-directory", source, staging],
                timeout: guest.Folders.Options.UnpackTimeout,
                cancellation: cancellation
            );
            if (user.Id != 0 && FileOwner.Of(staging) != user.Id)
                ProcessCalls.ChangeOwner(staging, user.Id, user.Group);
            FolderSync.FlushFileSystem(staging);
            DurableRename.Folder(staging, state);
        }
    }
}
