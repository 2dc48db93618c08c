using System.Globalization;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Processes;

namespace VersionManager.Guests.Launch;

/// <summary>Keeps an application's folders on the host out of the view of other applications.</summary>
internal static class ForeignFolders
{
    private static readonly Lock Covering = new();

    /// <summary>The host folders that are granted to other applications.</summary>
    public static IEnumerable<string> Granted(IEnumerable<GrantedPath> grants, string application) =>
        from grant in grants
        where grant.Application != application && grant.Kind is FolderKind.Shared or FolderKind.Disk
        // Certificates or time zones stay the host's, although one application has asked for their current files.
        where !(grant.ReadOnly && grant.HostPath.Split('/') is [_, "etc" or "usr", ..])
        select grant.Kind == FolderKind.Disk ? VersionStorage.FolderOn(grant.HostPath, grant.Application) : grant.HostPath;

    /// <summary>Hides the folders that other applications have got since these guests were started.</summary>
    public static void Cover(GuestOptions options, IEnumerable<Guest> guests)
    {
        lock (Covering)
        {
            foreach (Guest guest in guests.Where(guest => guest.Spec.Manifest.Root is null))
            {
                try
                {
                    Cover(options, guest);
                }
                catch (Exception error) when (error is IOException or UnauthorizedAccessException)
                {
                    // The guest has exited.
                }
            }
        }
    }

    private static void Cover(GuestOptions options, Guest guest)
    {
        if (guest.Record.Process is not { } process || NodeProcess.Find(process.Id) != process)
            return;
        ReleaseManifest release = guest.Spec.Manifest;
        IEnumerable<string> placed =
            from version in VersionStorage.FindAll(Path.Combine(options.DataFolder, "guests"))
            where version.Key.Application != release.Application
            from state in version.Storage.Folders
            where state.IsLinked
            select state.Path;
        string[] folders = [.. Granted(options.Grants?.All ?? [], release.Application).Union(placed)];
        if (folders is [])
            return;
        string[] own =
        [
            release.Path,
            .. release.State,
            .. release.Scratch ?? [],
            .. HostFolders.GrantsOf(guest, FolderKind.Shared).Select(grant => grant.GuestPath),
        ];
        HostMount[] mounts =
        [
            .. File.ReadLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{process.Id}/mountinfo"))
                .Select(HostMount.Parse)
                .OfType<HostMount>(),
        ];
        foreach (string folder in folders)
        {
            // At these paths, the guest has its own files.
            if (folder.Split('/') is [_, "run" or "tmp", ..] || own.Any(path => Overlap(path, folder)))
                continue;
            if (!mounts.Any(mount => mount.Type == "tmpfs" && mount.Path != "/" && ReleaseRules.Covers(mount.Path, folder)))
                MountCalls.TryCover(process.Id, folder);
        }

        static bool Overlap(string one, string other) => ReleaseRules.Covers(one, other) || ReleaseRules.Covers(other, one);
    }
}
