using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;

namespace VersionManager.Guests.Launch;

/// <summary>Finds files of the host that an application seems meant to use, but that its empty state folder would hide.</summary>
internal static class HiddenData
{
    internal const string RecipeMarker = "recipe/.vm-recipe";

    /// <summary>Returns a warning; null if nothing is hidden, or the version has data of its own or from an older one.</summary>
    /// <exception cref="GuestException">A recipe would start without the data that its release names.</exception>
    public static string? Check(Guest guest)
    {
        GuestSpec spec = guest.Spec;
        if (spec is not { Manifest.Root: null, Predecessor: null, Shadow: null, IsOneOff: false })
            return null;
        IReadOnlyList<string> placed = HostFolders.PlacedPaths(guest);
        foreach ((int index, string folder) in spec.Manifest.State.Index())
        {
            if (HasEntries(GuestFolders.State(guest.Folders.Options, spec.Application, spec.Version, index)))
                continue;
            if (placed.Any(path => ReleaseRules.Covers(folder, path)))
                continue;
            string? named = Values(guest)
                .Where(Path.IsPathRooted)
                .Select(value => Path.TrimEndingDirectorySeparator(Path.GetFullPath(value)))
                .Where(path => !HostFolders.IsShared(guest, path))
                .FirstOrDefault(path => (path + "/").StartsWith(folder + "/", StringComparison.Ordinal) && HasData(path));
            if (named is null && !HasOwnFiles(folder))
                continue;
            string hides = $"The state folder {folder} starts empty, and hides the node's own files in {named ?? folder}.";
            return named is not null && File.Exists(Path.Combine(spec.ReleaseTree, RecipeMarker))
                ? throw new GuestException(
                    ProblemCode.InvalidRelease,
                    $"{hides} {spec.Application} {spec.Version} would run without that data. To start empty, name a folder "
                        + "that the node does not have; to keep the data, take the server over with Import-AppVersion."
                )
                : $"{hides} The application does not see them. Import-AppVersion takes over a server with its data.";
        }
        return null;
    }

    private static IEnumerable<string> Values(Guest guest) =>
        (
            guest.Folders.Options.Settings?.EnvironmentOf(guest.Application, guest.Spec.Manifest.Version)
            ?? new Dictionary<string, string>()
        )
            .UnionBy(guest.Spec.Manifest.Environment, variable => variable.Key)
            .Select(variable => variable.Value)
            .Concat(guest.Spec.Manifest.Start.Skip(1).Select(argument => argument.Split('=', 2)[^1]))
            .Where(value => !value.Contains('\0', StringComparison.Ordinal));

    private static bool HasData(string path) => File.Exists(path) || HasEntries(path);

    private static bool HasEntries(string folder) =>
        Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any();

    // Subfolders and hidden files are what packages and shells leave in a service's home, such as /var/lib/postgresql.
    private static bool HasOwnFiles(string folder) =>
        Directory.Exists(folder) && Directory.EnumerateFiles(folder, "*", new EnumerationOptions()).Any();
}
