using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Health;

/// <summary>Reads how much memory a guest uses.</summary>
internal static class MemoryUsage
{
    /// <summary>In bytes; null if the guest is gone or the host has no memory controller.</summary>
    public static long? Of(GuestInfo guest, string root = "/") => Read(guest, root, isPrivate: false);

    /// <summary>The same without page cache and shared memory, which depend on the files that it has used.</summary>
    public static long? PrivateOf(GuestInfo guest, string root = "/") => Read(guest, root, isPrivate: true);

    private static long? Read(GuestInfo guest, string root, bool isPrivate)
    {
        string process = Path.Join(root, "proc", guest.Pid.ToString(CultureInfo.InvariantCulture));
        try
        {
            // User-mode Linux has no control group. Its kernel process maps the guest's memory.
            return guest.Isolation == Isolation.Namespace
                ? OfGroup(File.ReadAllLines($"{process}/cgroup"), Path.Join(root, "sys/fs/cgroup"), isPrivate)
                : Field($"{process}/status", "VmRSS:") * 1024;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static long? OfGroup(string[] memberships, string mounts, bool isPrivate)
    {
        string[][] groups = [.. memberships.Select(line => line.Split(':', 3))];
        if (groups.FirstOrDefault(group => group is [_, "memory", _]) is { } version1)
            return isPrivate
                ? Field($"{mounts}/memory{version1[2]}/memory.stat", "total_rss")
                : WorkingSet($"{mounts}/memory{version1[2]}", "memory.usage_in_bytes", "total_inactive_file");
        return groups.FirstOrDefault(group => group is ["0", "", _]) is not { } version2 ? null
            : isPrivate ? Field($"{mounts}{version2[2]}/memory.stat", "anon")
            : WorkingSet(mounts + version2[2], "memory.current", "inactive_file");
    }

    // Inactive page cache is reclaimed before the limit is reached.
    private static long WorkingSet(string group, string usage, string inactive) =>
        Math.Max(0, Number(File.ReadAllText($"{group}/{usage}")) - (Field($"{group}/memory.stat", inactive) ?? 0));

    private static long? Field(string file, string name) =>
        File.ReadLines(file)
            .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(words => words.Length > 1 && words[0] == name)
            is { } found
            ? Number(found[1])
            : null;

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
