using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Hosts;

/// <summary>What statx(2) says about a file. The mode includes its type.</summary>
public sealed record FileStatus(uint Owner, uint Group, int Mode, long Device, long Inode)
{
    private const int Type = 0xF000;

    /// <summary>When the file was created, in nanoseconds; 0 if its file system does not say.</summary>
    public long Born { get; init; }

    public bool IsFile => (Mode & Type) == 0x8000;

    public bool IsFolder => (Mode & Type) == 0x4000;

    public bool IsLink => (Mode & Type) == 0xA000;

    public UnixFileMode Permissions => (UnixFileMode)(Mode & ~Type);

    /// <summary>Returns null if the path does not exist, or is out of this process's reach.</summary>
    public static FileStatus? Of(string path, bool followsLink = true) => Read(-100, path, followsLink ? 0 : 0x100);

    public static FileStatus Of(SafeFileHandle file) =>
        Read((int)file.DangerousGetHandle(), "", 0x1000) ?? throw new IOException(Marshal.GetLastPInvokeErrorMessage());

    public bool IsSame(FileStatus? other) => (Device, Inode) == (other?.Device, other?.Inode);

    private static unsafe FileStatus? Read(int folder, string path, int flags)
    {
        const int Basic = 0x7FF,
            Birth = 0x800;
        long* status = stackalloc long[32];
        uint* words = (uint*)status;
        return Libc.Statx(folder, path, flags, Basic | Birth, status) == 0
            ? new(words[5], words[6], (ushort)words[7], status[17], status[4])
            {
                Born = (words[0] & Birth) == 0 ? 0 : status[10] * 1_000_000_000 + words[22],
            }
            : null;
    }

    /// <summary>Whether only root can write to it, or optionally root's group too.</summary>
    public bool IsRoots(bool trustsRootGroup) =>
        Owner == 0
        && !Permissions.HasFlag(UnixFileMode.OtherWrite)
        && (!Permissions.HasFlag(UnixFileMode.GroupWrite) || (trustsRootGroup && Group == 0));
}
