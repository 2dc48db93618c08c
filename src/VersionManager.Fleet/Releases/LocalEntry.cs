using System.Formats.Tar;

namespace VersionManager.Fleet.Releases;

/// <summary>A file, symbolic link or empty folder in a release folder on this machine.</summary>
/// <param name="Path">The path in the release, with <c>/</c> between folders.</param>
/// <param name="Info">The entry on disk.</param>
internal sealed record LocalEntry(string Path, FileSystemInfo Info)
{
    /// <summary>The target as the guest needs it; null unless the entry is a link.</summary>
    public string? LinkTarget { get; } =
        OperatingSystem.IsWindows() && Info.LinkTarget is { } target ? FromWindows(Info, target) : Info.LinkTarget;

    public bool IsFolder => LinkTarget is null && Info is DirectoryInfo;

    /// <summary>Whether it is a regular file. Opening a named pipe or reading a device could block forever.</summary>
    public bool IsRegularFile() =>
        LinkTarget is null && Info is FileInfo { Exists: true } file && (file.Length > 0 || !IsSpecial(file));

    // Junctions, which npm and pnpm create, are always absolute, and a drive letter means nothing in a guest.
    private static string FromWindows(FileSystemInfo link, string target)
    {
        if (System.IO.Path.IsPathFullyQualified(target))
            target = System.IO.Path.GetRelativePath(System.IO.Path.GetDirectoryName(link.FullName)!, target);
        return target.Replace('\\', '/');
    }

    // TarWriter is the only portable API in .NET that reveals a file's type without opening it.
    private static bool IsSpecial(FileInfo empty)
    {
        using var archive = new MemoryStream();
        try
        {
            using var writer = new TarWriter(archive, leaveOpen: true);
            writer.WriteEntry(empty.FullName, "entry");
        }
        catch (IOException) when (!OperatingSystem.IsWindows())
        {
            // tar has no type for sockets.
            return true;
        }
        archive.Position = 0;
        using var reader = new TarReader(archive);
        return reader.GetNextEntry()!.EntryType != TarEntryType.RegularFile;
    }
}
