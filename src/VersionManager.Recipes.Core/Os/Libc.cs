using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace VersionManager.Recipes.Os;

/// <summary>The C library's functions that .NET does not offer.</summary>
public static partial class Libc
{
    public const int Hangup = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int ArithmeticError = 8;
    public const int Terminate = 15;
    public const int Suspend = 19;

    // Any other spelling makes each hook search a dozen folders.
    private const string Library = "libc.so.6";
    private const int CloseOnExec = 0x80000;

    /// <summary>Opens a file or folder for reading. The handle is invalid if that fails.</summary>
    public static SafeFileHandle OpenForReading(string path) =>
        Open(path, CloseOnExec) is >= 0 and int descriptor ? new(descriptor, ownsHandle: true) : new(-1, ownsHandle: false);

    public static bool IsWritable(string path) => Access(path, 2) == 0;

    public static bool IsReadable(string path) => Access(path, 4) == 0;

    public static bool IsExecutable(string path) => Access(path, 1) == 0;

    /// <summary>Resolves every link of a path, whose last parts need not exist.</summary>
    public static unsafe string Resolve(string path)
    {
        byte* buffer = stackalloc byte[4097];
        for (int links = 0; links < 40; links++)
        {
            if (RealPath(path, buffer) != 0)
                return Marshal.PtrToStringUTF8((nint)buffer)!;
            path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
            string parent = Resolve(Path.GetDirectoryName(path)!);
            if (new FileInfo(path).LinkTarget is not string target)
                return Path.Join(parent, Path.GetFileName(path));
            path = Path.Combine(parent, target);
        }
        throw new IOException($"{path} has too many levels of symbolic links.");
    }

    /// <summary>Matches a file name as a shell does, so a wildcard does not match a leading period.</summary>
    public static bool MatchesGlob(string pattern, string name) => FnMatch(pattern, name, flags: 4) == 0;

    /// <summary>When a file was created, or the Unix epoch if that is unknown. .NET reports another time instead.</summary>
    public static unsafe DateTime BirthTime(string path)
    {
        const int CurrentFolder = -100,
            Birth = 0x800;
        long* status = stackalloc long[32];
        return Statx(CurrentFolder, path, 0, Birth, status) == 0
            ? DateTime.UnixEpoch.AddSeconds(status[10]).AddTicks((uint)status[11] / 100)
            : DateTime.UnixEpoch;
    }

    /// <summary>Whether an open file has lost its last name. Unlike /proc, this sees through a guest's overlay.</summary>
    public static unsafe bool IsUnlinked(SafeFileHandle file)
    {
        const int EmptyPath = 0x1000,
            Links = 4;
        long* status = stackalloc long[32];
        return Statx((int)file.DangerousGetHandle(), "", EmptyPath, Links, status) == 0 && (uint)status[2] == 0;
    }

    /// <summary>The version of the glibc that this process has loaded, such as 2.36.</summary>
    public static string Version() => Marshal.PtrToStringUTF8(GetVersion())!;

    [LibraryImport(Library, EntryPoint = "gnu_get_libc_version")]
    private static partial nint GetVersion();

    [LibraryImport(Library, EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Link(string existing, string added);

    [LibraryImport(Library, EntryPoint = "syncfs", SetLastError = true)]
    public static partial int SyncFileSystem(SafeFileHandle file);

    [LibraryImport(Library, EntryPoint = "umask")]
    public static partial void SetUmask(uint mask);

    [LibraryImport(Library, EntryPoint = "kill", SetLastError = true)]
    public static partial int Kill(int process, int signal);

    [LibraryImport(Library, EntryPoint = "setpriority")]
    public static partial int SetPriority(int kind, int process, int niceness);

    [LibraryImport(Library, EntryPoint = "flock", SetLastError = true)]
    public static partial int Flock(SafeFileHandle file, int operation);

    [LibraryImport(Library, EntryPoint = "fsync", SetLastError = true)]
    public static partial int Fsync(SafeFileHandle file);

    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true)]
    public static partial nint Syscall(nint number, nint first, nint second, nint third, nint fourth);

    [LibraryImport(Library, EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Open(string path, int flags);

    [LibraryImport(Library, EntryPoint = "fnmatch", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int FnMatch(string pattern, string name, int flags);

    [LibraryImport(Library, EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    public static unsafe partial int Statx(int folder, string path, int flags, int mask, long* status);

    [LibraryImport(Library, EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);

    [LibraryImport(Library, EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial nint RealPath(string path, byte* resolved);
}
