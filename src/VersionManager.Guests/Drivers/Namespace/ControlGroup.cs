using System.Globalization;
using VersionManager.Guests.Model;
using VersionManager.Kernel.Processes;
using static Tmds.Linux.LibC;

namespace VersionManager.Guests.Drivers.Namespace;

/// <summary>A guest's control group, in whichever hierarchies the host has mounted (version 1, 2 or both).</summary>
internal static class ControlGroup
{
    private const string Mounts = "/sys/fs/cgroup";
    private static readonly TimeSpan RemoveTimeout = TimeSpan.FromSeconds(5);

    private static readonly (string File, int Weight)[] DefaultWeights =
    [
        ("cpu.weight", 100),
        ("cpu.shares", 1024),
        ("io.weight", 100),
        ("io.bfq.weight", 100),
        ("blkio.weight", 500),
        ("blkio.bfq.weight", 100),
    ];

    /// <summary>The path of a guest's group. All nodes of a machine share the tree, so the node's id is in the path.</summary>
    public static string Of(GuestOptions options, int slot) =>
        string.Create(CultureInfo.InvariantCulture, $"/vmproxy-{options.NodeId}/{slot}");

    /// <summary>Kills the processes of a group and removes the group; that there is none is no error.</summary>
    public static async Task RemoveAsync(string path, TimeProvider time, CancellationToken cancellation)
    {
        long start = time.GetTimestamp();
        foreach (string folder in Folders(path))
        {
            while (Directory.Exists(folder) && !TryRemove(folder) && time.GetElapsedTime(start) < RemoveTimeout)
            {
                Kill(folder);
                // The kernel takes a moment to end them, and says nothing when it has.
                await Task.Delay(TimeSpan.FromMilliseconds(5), time, cancellation);
            }
        }
        // With the last guest the node's own group goes too; while it holds other groups, the kernel refuses.
        foreach (string folder in Folders(Path.GetDirectoryName(path)!))
            TryRemove(folder);
    }

    /// <summary>Makes a group, in every hierarchy that allows it.</summary>
    public static void Make(string path)
    {
        foreach (string hierarchy in Hierarchies(Mounts))
            Make(hierarchy, path);
    }

    /// <summary>Makes a group where it is missing, and moves a process into it, in every hierarchy that allows it.</summary>
    public static void Join(string path, int process)
    {
        foreach (string hierarchy in Hierarchies(Mounts))
        {
            Make(hierarchy, path);
            try
            {
                File.WriteAllText(hierarchy + path + "/cgroup.procs", process.ToString(CultureInfo.InvariantCulture));
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // Some hierarchies must be set up first. One that works is enough to find the process by.
            }
        }
    }

    /// <summary>Sets a group's CPU and I/O weights, where the kernel has them. runc would fail without them.</summary>
    /// <param name="path">The group.</param>
    /// <param name="percent">Of the default weight, from 2 to 100.</param>
    public static void SetWeight(string path, int percent)
    {
        foreach (string folder in Folders(path))
        {
            foreach ((string name, int weight) in DefaultWeights.Where(each => File.Exists($"{folder}/{each.File}")))
                File.WriteAllText($"{folder}/{name}", (weight * percent / 100).ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Whether the kernel has killed a process of a group for lack of memory.</summary>
    public static bool RanOutOfMemory(string path)
    {
        try
        {
            return Folders(path)
                .SelectMany(folder => new[] { $"{folder}/memory.events", $"{folder}/memory.oom_control" })
                .Where(File.Exists)
                .SelectMany(File.ReadAllLines)
                .Any(line => line.Split(' ') is ["oom_kill", not "0"]);
        }
        catch (IOException)
        {
            // The group has gone in the meantime.
            return false;
        }
    }

    /// <summary>The processes in a group, in any hierarchy.</summary>
    public static IReadOnlyList<int> Processes(string path) => [.. Folders(path).SelectMany(ProcessesIn).Distinct()];

    /// <summary>Like <see cref="Processes"/>, for a running guest: any one hierarchy has all its processes.</summary>
    public static IReadOnlyList<int> RunningProcesses(string path) =>
        Folders(path).Select(ProcessesIn).FirstOrDefault(found => found is not [], []);

    /// <summary>The paths of the groups in a group, in any hierarchy.</summary>
    public static IReadOnlyList<string> Below(string path) =>
        [
            .. Folders(path)
                .SelectMany(GroupsIn)
                .Select(folder => path + "/" + Path.GetFileName(folder))
                .Distinct(StringComparer.Ordinal),
        ];

    /// <summary>The hierarchies that are mounted at or in a folder. With version 2 alone the folder itself is one, and the
    /// folders in it are groups of the host's services.</summary>
    internal static IReadOnlyList<string> Hierarchies(string mounts) =>
        IsGroup(mounts) ? [mounts]
        : Directory.Exists(mounts) ? [.. Directory.GetDirectories(mounts).Where(IsGroup)]
        : [];

    private static void Make(string hierarchy, string path)
    {
        const int attempts = 100;
        for (int attempt = 1; attempt <= attempts; attempt++)
        {
            try
            {
                Directory.CreateDirectory(hierarchy + path);
                return;
            }
            catch (DirectoryNotFoundException)
            {
                // The last guest's end has just removed the node's own group, in which this one shall be.
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                return;
            }
        }
    }

    private static bool IsGroup(string folder) => File.Exists(folder + "/cgroup.procs");

    private static IEnumerable<string> Folders(string path) =>
        Hierarchies(Mounts).Select(hierarchy => hierarchy + path).Where(Directory.Exists);

    private static void Kill(string folder)
    {
        foreach (int process in ProcessesIn(folder))
            ProcessCalls.Kill(process, SIGKILL);
    }

    private static string[] GroupsIn(string folder)
    {
        try
        {
            return Directory.GetDirectories(folder);
        }
        catch (DirectoryNotFoundException)
        {
            // The group has gone in the meantime.
            return [];
        }
    }

    private static int[] ProcessesIn(string folder)
    {
        try
        {
            return
            [
                .. File.ReadAllLines(Path.Combine(folder, "cgroup.procs"))
                    .Select(line => int.Parse(line, CultureInfo.InvariantCulture))
                    // Cgroups v2 lists a process of another pid namespace as 0, and kill(0) signals the caller's own group.
                    .Where(process => process > 0),
            ];
        }
        catch (IOException)
        {
            // The group has gone in the meantime.
            return [];
        }
    }

    // rmdir, not a recursive delete: a control group's files go with it, and one with processes in it stays.
    private static bool TryRemove(string folder)
    {
        try
        {
            Directory.Delete(folder);
            return true;
        }
        catch (DirectoryNotFoundException)
        {
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
