using VersionManager.Kernel.Processes;
using static Tmds.Linux.LibC;

namespace VersionManager.Guests.Launch;

/// <summary>
/// The processes that run on a guest's root. They are known by their mounts: the root's overlay names the guest's mount point,
/// and only processes of the guest have it mounted. So processes that nobody noted down are found too, such as those that outlive
/// a killed kernel or a killed daemon.
/// </summary>
internal static class GuestProcesses
{
    /// <summary>The numbers of the processes on the root that was mounted at <paramref name="mountPoint"/>.</summary>
    public static IReadOnlyList<int> Find(string mountPoint)
    {
        string layers = string.Concat(mountPoint.Select(AsInMountOptions)) + "/layers/";
        var found = new List<int>();
        foreach (int pid in ProcessStatus.Ids())
        {
            try
            {
                string mounts = File.ReadAllText($"/proc/{pid}/mountinfo").Replace(@"\134", "", StringComparison.Ordinal);
                if (mounts.Contains(layers, StringComparison.Ordinal))
                    found.Add(pid);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The process has ended in the meantime.
            }
        }
        return found;
    }

    /// <summary>Kills them all, and returns when they have ended.</summary>
    public static async Task KillAsync(string mountPoint, CancellationToken cancellation)
    {
        while (Find(mountPoint) is { Count: > 0 } found)
        {
            foreach (int pid in found)
            {
                Task ended = NodeProcess.Find(pid)?.WaitAsync() ?? Task.CompletedTask;
                ProcessCalls.Kill(pid, SIGKILL);
                await ended.WaitAsync(cancellation);
            }
        }
    }

    // Backslashes are left out of the comparison: only some kernels show those that escaped the options.
    private static string AsInMountOptions(char character) =>
        character switch
        {
            '\\' => "",
            ' ' or '\t' or '\n' or ',' => "\\" + Convert.ToString(character, 8).PadLeft(3, '0'),
            _ => $"{character}",
        };
}
