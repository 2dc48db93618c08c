using VersionManager.Contracts.Control;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.State;

namespace VersionManager.ProxyService.Shadows;

/// <summary>The disk that shadows share with the real versions.</summary>
internal sealed class ShadowDisk(DataFolder folder)
{
    private const long LargestReserve = 1L << 30;

    /// <summary>The bytes that shadows may still use; negative once they have entered the reserve of the real versions.</summary>
    public long Available
    {
        get
        {
            var disk = new DriveInfo(folder.Root);
            return disk.AvailableFreeSpace - Math.Min(disk.TotalSize / 10, LargestReserve);
        }
    }

    public long SizeOf(ShadowRecord shadow) => folder.StateBytes(shadow.Guest);

    /// <exception cref="RefusalException">A copy of the source's state would not fit.</exception>
    public void RequireSpaceForCopy(ShadowRecord shadow)
    {
        long needed = folder.StateBytes(shadow.Source) - SizeOf(shadow),
            available = Math.Max(0, Available);
        if (needed > available)
            throw new RefusalException(
                ProblemCode.DiskFull,
                $"A copy of the state of {shadow.Source} needs about {(needed >> 20) + 1} MB, "
                    + $"and {folder.Root} has {available >> 20} MB available for it.",
                "Free some space before the upgrade."
            );
    }

    /// <summary>The failure of a shadow that has used up the available space.</summary>
    public RefusalException Full(ShadowRecord shadow) =>
        new(
            ProblemCode.DiskFull,
            $"The state of {shadow.Key} does not fit on the disk of {folder.Root}. "
                + $"The shadow was stopped at {SizeOf(shadow) >> 20} MB, to keep space free for {shadow.Info.From}.",
            "Free some space before the upgrade."
        );

    /// <summary>Deletes a shadow's state folders, and keeps its log.</summary>
    public void DeleteState(ShadowRecord shadow) => FolderTree.Delete(folder.StateOf(shadow.Guest));

    /// <summary>Deletes whatever the application's shadows have left.</summary>
    public void DeleteAll(ShadowRecord shadow) => FolderTree.Delete(Path.Combine(folder.Guests, shadow.Guest.Application));
}
