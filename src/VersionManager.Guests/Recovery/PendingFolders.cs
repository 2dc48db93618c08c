using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;

namespace VersionManager.Guests.Recovery;

/// <summary>Compares the shared folders that a guest has mounted with those that are granted now.</summary>
public static class PendingFolders
{
    /// <summary>The guest paths of the folders that it gets only at its next start.</summary>
    public static string[] Of(Guest guest)
    {
        if (guest.State != GuestState.Running || HostFolders.GrantsOf(guest, FolderKind.Shared) is not [_, ..] grants)
            return [];
        try
        {
            IReadOnlyList<LaunchBind> binds = StoredPlan.Read(Path.Combine(guest.Folders.Bundle, "plan.json")).Binds;
            return [.. grants.Where(grant => !binds.Any(bind => Mounts(bind, grant))).Select(grant => grant.GuestPath)];
        }
        catch (Exception error) when (error is IOException or JsonException)
        {
            // The guest has exited meanwhile.
            return [];
        }
    }

    // A state folder that a later version shares has left a link in its place.
    private static bool Mounts(LaunchBind bind, GrantedPath grant) =>
        bind.Target == grant.GuestPath && RootedPath.Resolve("/", bind.Source) == grant.HostPath;
}
