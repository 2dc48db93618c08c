using System.Runtime.InteropServices;
using static Tmds.Linux.LibC;
using Status = Tmds.Linux.statx;

namespace VersionManager.Kernel.Files;

/// <summary>What statx(2) says about a file. Equal values mean the same file.</summary>
internal sealed partial record FileStatus(ulong Device, ulong Inode, uint User, uint Group, bool IsSocket, UnixFileMode Mode)
{
    /// <summary>The status of a file; null if there is none, or it cannot be reached.</summary>
    public static unsafe FileStatus? Read(string path, bool followsLink)
    {
        Status status;
        return StatusNative(AT_FDCWD, path, followsLink ? 0 : AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &status) != 0
            ? null
            : new FileStatus(
                ((ulong)status.stx_dev_major << 32) | status.stx_dev_minor,
                status.stx_ino,
                status.stx_uid,
                status.stx_gid,
                S_ISSOCK(status.stx_mode),
                (UnixFileMode)(status.stx_mode & 0b111_111_111)
            );
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int StatusNative(int folder, string path, int flags, uint mask, Status* status);
}
