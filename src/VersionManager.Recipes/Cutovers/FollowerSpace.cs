using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Cutovers;

/// <summary>
/// The active server's disk. An older version that follows grows with every write, and retains logs, so it must stop before the
/// disk is full.
/// </summary>
/// <param name="Free">The bytes that the server can still write.</param>
/// <param name="Total">The size of the file system, in bytes.</param>
internal readonly record struct FollowerSpace(long Free, long Total)
{
    /// <summary>Replication ends below this many free bytes.</summary>
    public long Reserve => Math.Min(Total / 5, 1L << 30);

    public bool IsExhausted => Free < Reserve;

    private bool IsLow => Free < Math.Min(Total / 3, 4L << 30);

    /// <summary>The file system that is closest to its reserve, of those that have the folders.</summary>
    public static FollowerSpace Of(params IEnumerable<string> folders) =>
        folders
            .Where(Directory.Exists)
            .Select(folder => new DriveInfo(folder))
            .Select(drive => new FollowerSpace(drive.AvailableFreeSpace, drive.TotalSize))
            .DefaultIfEmpty()
            .MinBy(space => space.Free - space.Reserve);

    /// <summary>Why replication must end, as a clause that follows "because"; null while there is enough space.</summary>
    public string? EndReason => IsExhausted ? $"the active version's disk had only {CopyMeter.Size(Free)} free" : null;

    /// <summary>The same for a disk as it will be after an upgrade.</summary>
    public string? Forecast =>
        IsExhausted
            ? $"the disk will have about {CopyMeter.Size(Math.Max(0, Free))} free, and the old version does not follow below "
                + CopyMeter.Size(Reserve)
            : null;

    /// <summary>The alert that precedes the end, and stays after it; null while there is enough space.</summary>
    public string? Warning(string application, string older) =>
        IsLow
            ? $"The active version's disk has only {CopyMeter.Size(Free)} free, and {older} does not follow below "
                + $"{CopyMeter.Size(Reserve)}. Add space, or give up the rollback: run 'Stop-AppVersion {application} {older} "
                + "-RemoveState', and delete that version's folder if Get-AppFolder still lists it."
            : null;
}
