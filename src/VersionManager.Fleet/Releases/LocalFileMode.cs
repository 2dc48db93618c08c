using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>The permissions that a file of this computer has in a release.</summary>
internal static class LocalFileMode
{
    private const UnixFileMode Permissions = (UnixFileMode)0x1FF;

    /// <summary>The permissions of a file, as <c>release.json</c> writes them.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static string Of(string path)
    {
        if (!OperatingSystem.IsWindows())
            return FileModes.Text(File.GetUnixFileMode(path) & Permissions);
        // Windows has no such permissions: a file that Linux can execute counts as a program.
        return IsProgram(path) ? "0755" : "0644";
    }

    /// <summary>Makes the configuration of a recipe's server readable: root owns a release's files, and Debian's redis.conf has
    /// mode 0640. On a node, only root and the application's guests reach them.</summary>
    public static ReleaseFile In(ReleaseManifest release, ReleaseFile file) =>
        Path.GetExtension(file.Path) is ".conf" or ".cnf" or ".acl"
        && release.User != "root"
        && release.Files.Any(each => each.Path == "recipe/.vm-recipe")
            ? file with
            {
                Mode = FileModes.Text(FileModes.Of(file) | UnixFileMode.GroupRead | UnixFileMode.OtherRead),
            }
            : file;

    private static bool IsProgram(string path)
    {
        using FileStream file = File.OpenRead(path);
        Span<byte> start = stackalloc byte[4];
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        return start.StartsWith("\u007fELF"u8) || start.StartsWith("#!"u8);
    }
}
