using VersionManager.Contracts.Releases;

namespace VersionManager.Guests.Launch;

/// <summary>Looks users up in the files of a root file system. NSS would need that root's C library.</summary>
internal static class RootAccounts
{
    /// <summary>The identity of a release's <c>user</c>; null if the root does not have it.</summary>
    public static GuestAccount? Find(string root, string user) =>
        GuestAccount.Find(user, Lines(root, "/etc/passwd"), Lines(root, "/etc/group"));

    // FIFOs and devices have no length, and must not be opened.
    private static IEnumerable<string> Lines(string root, string path) =>
        new FileInfo(RootedPath.Resolve(root, path)) is { Exists: true, Length: > 0 and <= RootLimits.MaxAccountFileBytes } file
            ? ReadOnDemand(file.FullName)
            : [];

    // File.ReadLines opens the file at once, and closes it only if it is enumerated.
    private static IEnumerable<string> ReadOnDemand(string file)
    {
        foreach (string line in File.ReadLines(file))
            yield return line;
    }
}
