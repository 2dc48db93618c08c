using VersionManager.Contracts.Releases;
using VersionManager.Guests.Registry;

namespace VersionManager.Guests.Launch;

/// <summary>The paths that an imported unit has closed to its service, and so to every guest of the application.</summary>
internal static class UnitPaths
{
    /// <summary>The host's folders that the guest finds empty, except for what is granted in them.</summary>
    public static IEnumerable<string> Hidden(Guest guest) => Closed(guest).Where(Directory.Exists);

    /// <summary>The closed files, and what is closed inside a state folder or a shared one.</summary>
    public static IEnumerable<string> Masked(Guest guest) =>
        Closed(guest).Where(path => (guest.Spec.Manifest.Root is null && File.Exists(path)) || IsInHostFolder(guest, path));

    /// <summary>An image has its own files at the other paths.</summary>
    public static IEnumerable<string> ReadOnly(Guest guest) =>
        (guest.Spec.Confinement?.ReadOnly ?? []).Where(path => guest.Spec.Manifest.Root is null || IsInHostFolder(guest, path));

    private static bool IsInHostFolder(Guest guest, string path) =>
        HostFolders.Binds(guest).Any(bind => bind.Target != path && ReleaseRules.Covers(bind.Target, path));

    // A later release may have its programs in such a folder, as in /home.
    private static IEnumerable<string> Closed(Guest guest)
    {
        if (guest.Spec.Confinement?.Hidden is not { } paths)
            return [];
        ReleaseManifest release = guest.Spec.Manifest;
        string[] programs =
        [
            release.Start[0],
            .. from variable in release.Environment.Concat(
                guest.Folders.Options.Settings?.EnvironmentOf(release.Application, release.Version)
                    ?? new Dictionary<string, string>()
            )
            where variable.Key.EndsWith("_BIN", StringComparison.Ordinal)
            select variable.Value,
        ];
        return paths.Where(path => !programs.Any(program => ReleaseRules.Covers(path, program)));
    }
}
