using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Processes;

namespace VersionManager.Guests.Launch;

/// <summary>Looks users up in the files of a root file system. NSS would need that root's C library.</summary>
internal static class RootAccounts
{
    /// <summary>The identity of a release's <c>user</c>; null if the root does not have it.</summary>
    public static GuestAccount? Find(string root, string user) =>
        GuestAccount.Find(user, Lines(root, "/etc/passwd"), Lines(root, "/etc/group"));

    /// <summary>Adds an application's own user to a guest's root, with its group and its home folder.</summary>
    public static void Add(string root, string application)
    {
        (string? name, uint id, uint group, string home, _) = ApplicationUser.Of(application);
        Append("/etc/passwd", $"{name}:*:{id}:{group}:{application}:{home}:/bin/sh");
        Append("/etc/group", $"{name}:*:{group}:");
        string folder = RootedPath.Resolve(root, home);
        Directory.CreateDirectory(folder);
        ProcessCalls.ChangeOwner(folder, id, group);

        void Append(string path, FormattableString entry)
        {
            string[] others = [.. Lines(root, path).Where(line => !line.StartsWith(name + ":", StringComparison.Ordinal))];
            string file = RootedPath.Resolve(root, path);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllLines(file, others.Append(FormattableString.Invariant(entry)));
        }
    }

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
