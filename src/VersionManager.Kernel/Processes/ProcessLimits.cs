using System.Globalization;

namespace VersionManager.Kernel.Processes;

/// <summary>The resource limits of this process.</summary>
internal static class ProcessLimits
{
    /// <summary>Has the kernel end this process and its children as soon as any other when memory runs out, where they inherited
    /// that it spares them, as it spares the daemon.</summary>
    /// <param name="file">The process's file of proc(5).</param>
    public static void StopSparing(string file = "/proc/self/oom_score_adj")
    {
        if (File.ReadAllText(file).StartsWith('-'))
            File.WriteAllText(file, "0");
    }

    /// <summary>Sets the <c>oom_score_adj</c> of this process and its future children, from -1000 to 1000.</summary>
    public static void SetOomScore(int score) =>
        File.WriteAllText("/proc/self/oom_score_adj", score.ToString(CultureInfo.InvariantCulture));

    /// <summary>How many files this process and its children may have open.</summary>
    public static long MaximalOpenFiles()
    {
        const string name = "Max open files";
        string? line = File.ReadLines("/proc/self/limits").FirstOrDefault(l => l.StartsWith(name, StringComparison.Ordinal));
        string[] fields = line?[name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        return fields.Length > 1 && long.TryParse(fields[1], NumberStyles.None, CultureInfo.InvariantCulture, out long hard)
            ? hard
            : long.MaxValue;
    }
}
