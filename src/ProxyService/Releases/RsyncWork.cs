using System.Globalization;

namespace VersionManager.ProxyService.Releases;

/// <summary>The progress of an rsync process on this node, as the kernel counts it.</summary>
internal static class RsyncWork
{
    /// <summary>
    /// The bytes that the rsync processes have read and written, which are this one or below it. The number grows while they
    /// compare or copy local files, when the source may be silent for long, and does not grow while they only wait.
    /// </summary>
    public static long Of(int process) => Processes(process).Sum(Moved);

    /// <summary>The rsync processes that are this one or below it.</summary>
    public static IEnumerable<int> Processes(int process)
    {
        if (Read(process, "comm") == "rsync\n")
            yield return process;
        foreach (int child in Children(process))
        {
            foreach (int below in Processes(child))
                yield return below;
        }
    }

    /// <summary>The processes that a process has started.</summary>
    public static int[] Children(int process) =>
        [
            .. Read(process, string.Create(CultureInfo.InvariantCulture, $"task/{process}/children"))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(id => int.Parse(id, CultureInfo.InvariantCulture)),
        ];

    private static string Read(int process, string file)
    {
        try
        {
            return File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/{file}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process ended a moment ago; the caller that waits for its end notices.
            return "";
        }
    }

    private static long Moved(int process) =>
        Read(process, "io")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Take(2)
            .Sum(line => long.Parse(line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..], CultureInfo.InvariantCulture));
}
