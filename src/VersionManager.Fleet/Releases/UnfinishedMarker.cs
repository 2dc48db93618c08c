using VersionManager.Contracts;

namespace VersionManager.Fleet.Releases;

/// <summary>
/// Marks a folder's release as made by a deployment that has not completed, so that a run without a version does not deploy it.
/// It is a file of its own, because the bytes of <c>release.json</c> identify the release.
/// </summary>
internal static class UnfinishedMarker
{
    public const string FileName = WellKnown.ManifestName + ".unfinished";

    public static bool IsIn(string folder) => File.Exists(Path.Combine(folder, FileName));

    public static void Write(string folder) =>
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(folder).FullName, FileName), "");

    public static void Remove(string folder) => File.Delete(Path.Combine(folder, FileName));
}
