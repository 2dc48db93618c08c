namespace VersionManager.Contracts.Releases;

/// <summary>The limits of a root file system: all layers of an image together, or the archive in <c>root</c>.</summary>
public static class RootLimits
{
    /// <summary>The total size of the unpacked files, in bytes.</summary>
    public const long MaxBytes = 32L << 30;

    /// <summary>The number of files, folders and links.</summary>
    public const int MaxEntries = 1_000_000;

    /// <summary>The size of <c>/etc/passwd</c> and of <c>/etc/group</c>, in bytes.</summary>
    public const int MaxAccountFileBytes = 16 << 20;

    /// <summary>The limit that is exceeded, as a phrase that follows the archive's name; null if none is.</summary>
    public static string? Check(long bytes, long entries) =>
        bytes > MaxBytes ? $"unpacks to more than the limit of {MaxBytes >> 30} GiB. Move large data out of it."
        : entries > MaxEntries ? $"has more than the limit of {MaxEntries} files and folders. Remove some."
        : null;
}
