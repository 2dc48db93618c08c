using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using VersionManager.Kernel.Files;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Hosts;

/// <summary>The host's files, with the rights that this process has. <see cref="HostPath"/> decides on links.</summary>
/// <remarks>Text is raw, and changes are durable.</remarks>
public static partial class HostFiles
{
    private const int Limit = 16 << 20;
    private const string AccessList = "system.posix_acl_access";

    /// <summary>Follows any link, because it reveals no content.</summary>
    public static FileStatus? Status(string? path, bool followsLink = true) =>
        path is ['/', ..] ? FileStatus.Read(HostPath.Reach(HostPath.Normalize(path)), followsLink) : null;

    public static bool Exists(string? path) => Status(path, followsLink: false) is not null;

    public static bool IsFile(string? path) => Status(path) is { IsFolder: false };

    public static bool IsFolder(string? path) => Status(path) is { IsFolder: true };

    public static bool IsOwn(string path) => Status(path)?.User == Identity.User;

    public static bool IsSame(string first, string second) => Status(first)?.IsSame(Status(second)) == true;

    public static string? LinkTarget(string path) => new FileInfo(HostPath.Reach(HostPath.Normalize(path))).LinkTarget;

    /// <summary>Where a path leads for the service itself.</summary>
    public static string RealPath(string path) => FileSystemCalls.Resolve(path);

    /// <summary>Where a path leads for root, who will write there.</summary>
    /// <exception cref="HookException">It has a link that another user has made.</exception>
    public static string TrustedPath(string path) => Identity.AsRoot(() => HostPath.Resolve(path));

    /// <summary>Like the next two, it tests the path as a service of the host would use it, with all its parents.</summary>
    public static bool CanRead(string path) => FileSystemCalls.IsReadable(path);

    public static bool CanWrite(string path) => FileSystemCalls.IsWritable(path);

    /// <summary>Whether the account can run a program, or enter a folder.</summary>
    public static bool CanExecute(string path) => FileSystemCalls.IsExecutable(path);

    /// <summary>The sorted paths in a folder; none if it is missing or closed.</summary>
    public static string[] Entries(string folder, string pattern = "*")
    {
        string reached = HostPath.Reach(HostPath.Resolve(folder));
        if (!Directory.Exists(reached) || !FileSystemCalls.IsReadable(reached))
            return [];
        return
        [
            .. Directory
                .GetFileSystemEntries(reached, pattern)
                .Select(entry => Path.Join(folder, Path.GetFileName(entry)))
                .Order(StringComparer.Ordinal),
        ];
    }

    /// <exception cref="IOException">It is not a readable file of at most 16 MB.</exception>
    public static string Read(string path)
    {
        using var at = HostPath.Open(path, followsLast: true);
        using SafeFileHandle file = at.OpenEntry(path);
        return Read(file, path);
    }

    /// <inheritdoc cref="Read(string)"/>
    public static string Read(SafeFileHandle file, string path)
    {
        if (!FileStatus.Read(file).IsFile || RandomAccess.GetLength(file) is not (<= Limit and long length))
            throw new IOException($"{path} is not a regular file of at most {Limit >> 20} MB.");
        byte[] bytes = new byte[length];
        return RawText.Encoding.GetString(bytes, 0, RandomAccess.Read(file, bytes, 0));
    }

    /// <summary>Returns an empty string if the file is missing or unreadable.</summary>
    /// <exception cref="HookException">The path has a link that must not be followed.</exception>
    public static string ReadOrEmpty(string path)
    {
        try
        {
            return Exists(path) ? Read(path) : "";
        }
        catch (IOException)
        {
            return "";
        }
    }

    /// <summary>Replaces a name, even a link. Without a mode, a file keeps its attributes, and a new one is private.</summary>
    public static void Write(string path, string raw, string? mode = null, uint? group = null)
    {
        using var at = HostPath.Open(path);
        using SafeFileHandle? earlier =
            mode is null && FileStatus.Read(at.Entry, followsLink: false) is { IsFile: true } ? at.OpenEntry(path) : null;
        Replace(at, path, raw, file =>
        {
            if (mode is not null)
                SetAttributes(file, uint.MaxValue, group ?? uint.MaxValue, (UnixFileMode)Convert.ToInt32(mode, 8));
            else if (earlier is not null)
                CopyAttributes(earlier, path, file);
        });
    }

    /// <summary>Replaces an open name with a new file, which gets its attributes before its text.</summary>
    public static void Replace(HostPath at, string path, string raw, Action<SafeFileHandle> setAttributes)
    {
        string next = $"{at.Entry}.new";
        Explain(path, () => File.Delete(next));
        using (FileStream stream = Explain(path, () => RawText.CreatePrivate(next, FileMode.CreateNew)))
        {
            SafeFileHandle file = stream.SafeFileHandle;
            setAttributes(file);
            RandomAccess.Write(file, RawText.Encoding.GetBytes(raw), 0);
            Storage.FolderSync.Flush(file, path);
        }
        Explain(path, () => File.Move(next, at.Entry, overwrite: true));
        Files.Sync(at.Folder);
    }

    /// <summary>Replaces a name with a symbolic link.</summary>
    public static void Link(string path, string target)
    {
        using var at = HostPath.Open(path);
        (Host.Command("ln", "-sfT", "--", target, Path.GetFileName(at.Entry)) with { Folder = at.Folder }).Run();
        Files.Sync(at.Folder);
    }

    /// <summary>Renames a folder to a free path, and leaves a link to it. The old path is never missing.</summary>
    /// <param name="from">The folder.</param>
    /// <param name="to">Its new path.</param>
    /// <param name="link">The link's text, if it is not that path.</param>
    public static void MoveAndLink(string from, string to, string? link = null)
    {
        link ??= to;
        if (LinkTarget(from) == link)
            return;
        if (Exists(to) && LinkTarget(to) != link)
            throw new HookException($"{HostRules.Occupied.Of(to)}");
        Link(to, link);
        Exchange(from, to);
    }

    /// <summary>Undoes as much of <see cref="MoveAndLink"/> as has happened.</summary>
    public static void UndoMoveAndLink(string from, string to, string? link = null)
    {
        link ??= to;
        if (LinkTarget(from) == link)
            Exchange(from, to);
        if (LinkTarget(to) == link)
            DeleteName(to);
    }

    /// <summary>Creates a folder in an existing one, unless the name is taken. Returns the folder, open.</summary>
    public static SafeFileHandle OpenFolder(string path)
    {
        using var at = HostPath.Open(path);
        if (FileStatus.Read(at.Entry, followsLink: false) is null)
        {
            Explain(path, () => Directory.CreateDirectory(at.Entry));
            Files.Sync(at.Folder);
        }
        return at.OpenEntry(path);
    }

    /// <summary>Deletes files, links and whole folders, if they exist.</summary>
    public static void Delete(params IEnumerable<string> paths)
    {
        foreach (string path in paths.Where(Exists))
        {
            if (Status(path, followsLink: false) is not { IsFolder: true })
            {
                DeleteName(path);
                continue;
            }
            using var at = HostPath.Open(path);
            (Host.Command("rm", "-rf", "--", Path.GetFileName(at.Entry)) with { Folder = at.Folder }).Run();
            Files.Sync(at.Folder);
        }
    }

    /// <summary>Deletes a file or a link, but never a folder.</summary>
    public static void DeleteName(string path)
    {
        using var at = HostPath.Open(path);
        Explain(path, () => File.Delete(at.Entry));
        Files.Sync(at.Folder);
    }

    public static void DeleteIfEmpty(string folder)
    {
        if (Status(folder, followsLink: false) is not { IsFolder: true } || Entries(folder) is not [])
            return;
        using var at = HostPath.Open(folder);
        Explain(folder, () => Directory.Delete(at.Entry));
        Files.Sync(at.Folder);
    }

    /// <summary>Prepares a command to run in a folder whose parents may be closed to the account.</summary>
    public static Tool In(this Tool tool, string folder) => tool with { Folder = HostPath.Reach(HostPath.Resolve(folder)) };

    public static T WithTemporaryFolder<T>(Func<string, T> use)
    {
        string folder = Directory.CreateTempSubdirectory("vmrecipe-").FullName;
        try
        {
            return use(folder);
        }
        finally
        {
            Host.Run("rm", "-rf", "--", folder);
        }
    }

    /// <summary>An id of <see cref="uint.MaxValue"/> stays as it is.</summary>
    public static void SetAttributes(SafeFileHandle file, uint owner, uint group, UnixFileMode mode)
    {
        if (ChangeOwner(file, owner, group) != 0)
            throw new IOException($"Cannot set a file's owner: {Marshal.GetLastPInvokeErrorMessage()}.");
        File.SetUnixFileMode(file, mode);
    }

    /// <summary>Only root can keep another user as the owner. The setuid and setgid bits are dropped.</summary>
    public static void CopyAttributes(SafeFileHandle earlier, string path, SafeFileHandle to)
    {
        FileStatus status = FileStatus.Read(earlier);
        uint group = Identity.User == 0 || Identity.IsInGroup(status.Group) ? status.Group : uint.MaxValue;
        SetAttributes(to, Identity.User == 0 ? status.User : uint.MaxValue, group, status.Permissions & (UnixFileMode)0x1FF);
        byte[] list = new byte[1 << 16];
        if (
            GetAttribute(earlier, AccessList, list, list.Length) is > 0 and var size
            && SetAttribute(to, AccessList, list, size, 0) != 0
        )
            throw new IOException($"Cannot keep the access control list of {path}: {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    private static void Exchange(string first, string second)
    {
        const int WorkingFolder = -100,
            Exchanging = 2;
        using HostPath one = HostPath.Open(first),
            other = HostPath.Open(second);
        if (Rename(WorkingFolder, one.Entry, WorkingFolder, other.Entry, Exchanging) != 0)
            throw new IOException($"Cannot exchange {first} and {second}: {Marshal.GetLastPInvokeErrorMessage()}.");
        Files.Sync(one.Folder);
        Files.Sync(other.Folder);
    }

    private static void Explain(string path, Action change) => Explain(path, () =>
        {
            change();
            return true;
        });

    // .NET would name the descriptor's path.
    private static T Explain<T>(string path, Func<T> change)
    {
        try
        {
            return change();
        }
        catch (UnauthorizedAccessException)
        {
            throw new HookException($"{Account.Current.User} cannot change {path}.");
        }
    }

    [LibraryImport("libc.so.6", EntryPoint = "renameat2", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Rename(int fromFolder, string from, int toFolder, string to, int flags);

    [LibraryImport("libc.so.6", EntryPoint = "fchown", SetLastError = true)]
    private static partial int ChangeOwner(SafeFileHandle file, uint owner, uint group);

    [LibraryImport("libc.so.6", EntryPoint = "fgetxattr", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint GetAttribute(SafeFileHandle file, string name, [Out] byte[] value, nint size);

    [LibraryImport("libc.so.6", EntryPoint = "fsetxattr", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int SetAttribute(SafeFileHandle file, string name, byte[] value, nint size, int flags);
}
