using System.Text.RegularExpressions;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Building;

/// <summary>Finds the folders in which web frameworks keep pid files, caches and logs.</summary>
internal static partial class DefaultScratch
{
    private static readonly string[] Folders = ["tmp", "temp", "log", "logs", ".next/cache"];

    /// <summary>The guest's paths of those that the application has, and that the release does not use otherwise.</summary>
    /// <param name="folder">The application's folder.</param>
    /// <param name="release">The release, without its files.</param>
    public static IEnumerable<string> Find(string folder, ReleaseManifest release)
    {
        // A checkout or a build may lack them, and Rails cannot create them in a read-only tree.
        bool isRails = File.Exists(Path.Combine(folder, "bin", "rails"));
        string[] words = [.. release.Start, .. release.Worker ?? [], .. release.Hooks.ByName().SelectMany(h => h.Command ?? [])];
        foreach (string name in Folders)
        {
            var found = new DirectoryInfo(Path.Combine(folder, name));
            string path = $"{release.Path}/{name}";
            if (
                found.LinkTarget is not null
                || (release.Shared ?? []).Any(shared => ReleaseRules.Covers(shared, path))
                || words.Any(word => IsProgramIn(name, word))
            )
                continue;
            if (found.Exists ? IsDisposable(found, name) : isRails && name is "tmp" or "log" && !File.Exists(found.FullName))
                yield return path;
        }

        bool IsProgramIn(string name, string word) =>
            (release.PathInTree(word) ?? word.TrimStart('.', '/')) is var file
            && ReleaseRules.Covers(name, file)
            && File.Exists(Path.Combine(folder, file))
            && !RuntimeFile().IsMatch(file);
    }

    // A package may be named log too.
    private static bool IsDisposable(DirectoryInfo folder, string name) =>
        name is "tmp" or ".next/cache"
        || folder
            .EnumerateFiles(
                "*",
                new EnumerationOptions
                {
                    RecurseSubdirectories = true,
                    AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint,
                }
            )
            .All(file => RuntimeFile().IsMatch(file.Name));

    [GeneratedRegex(@"\.(log|pid|sock|lock|tmp|out)([.-][0-9-]+)?(\.gz)?$")]
    private static partial Regex RuntimeFile();
}
