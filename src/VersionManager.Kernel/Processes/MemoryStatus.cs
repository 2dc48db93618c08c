using System.Globalization;

namespace VersionManager.Kernel.Processes;

/// <summary>Reads /proc/meminfo.</summary>
internal static class MemoryStatus
{
    // MemAvailable:   23766000 kB
    public static long AvailableBytes() =>
        long.Parse(
            File.ReadLines("/proc/meminfo")
                .First(line => line.StartsWith("MemAvailable:", StringComparison.Ordinal))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
            CultureInfo.InvariantCulture
        ) << 10;
}
