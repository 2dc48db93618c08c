using System.Globalization;

namespace VersionManager.Kernel.Processes;

/// <summary>What <c>/proc/ID/stat</c> says about a running process (proc(5)).</summary>
internal sealed record ProcessStatus(int Parent, int Session, long StartTicks)
{
    /// <summary>The ids of all processes, including zombies.</summary>
    public static IEnumerable<int> Ids()
    {
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
            if (int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out int id))
                yield return id;
    }

    /// <summary>The status of a process; null if there is none, or it has exited.</summary>
    public static ProcessStatus? Read(int id)
    {
        string stat;
        try
        {
            stat = File.ReadAllText($"/proc/{id}/stat");
        }
        catch (IOException)
        {
            return null;
        }
        // The name is in brackets and may contain any character; fields 3 and on follow the last bracket.
        string[] fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return fields[0] is "Z" or "X" ? null : new(Parent: (int)Field(1), Session: (int)Field(3), StartTicks: Field(19));

        long Field(int index) => long.Parse(fields[index], CultureInfo.InvariantCulture);
    }
}
