using System.Globalization;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;

namespace VersionManager.Guests.Launch;

/// <summary>Keeps the files that end with a guest readable after it has stopped, when nothing can change them.</summary>
public sealed class HeldFiles : IDisposable
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly FolderHandle _layers;

    internal HeldFiles(FolderHandle layers) => _layers = layers;

    /// <inheritdoc cref="VolatileFiles.IsRecipe"/>
    internal bool IsRecipe { get; init; }

    /// <summary>Scratch folders that were set aside. <see cref="Save"/> deletes them.</summary>
    internal IReadOnlyList<LaunchBind> Scratch { get; init; } = [];

    /// <summary>Null if the guest has exited, or has no view of its layers.</summary>
    public static HeldFiles? Of(Guest guest)
    {
        // One part at a time, because the guest can replace a parent with a link.
        FolderHandle? folder = FolderHandle.Open(
            string.Create(CultureInfo.InvariantCulture, $"/proc/{guest.ToInfo().Pid}/root/.")
        );
        foreach (string part in GuestLayout.Layers.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            using FolderHandle? parent = folder;
            folder = parent is null ? null : FolderHandle.Open(parent.PathOf(part));
        }
        return folder is null
            ? null
            : new(folder) { IsRecipe = VolatileFiles.IsRecipe(guest), Scratch = ScratchFolders.SetAsideTemporary(guest) };
    }

    /// <summary>Copies the files that may be data, each to its path in the guest below a folder. Call it only after the
    /// guest has stopped. The copies belong to root.</summary>
    /// <param name="since">Files that were written before this do not count.</param>
    /// <param name="target">The folder, which is created only if there is a file.</param>
    /// <param name="maximalBytes">Files that exceed this total are left out.</param>
    /// <returns>How many files were copied, and how many were left out.</returns>
    public (int Copied, int LeftOut) Save(DateTimeOffset since, string target, long maximalBytes)
    {
        (int copied, int leftOut) = (0, 0);
        foreach ((string upper, string mount) in VolatileFiles.LayersIn(_layers.PathOf("")))
            Copy(upper, Path.GetFullPath(mount, "/"), depth: 0);
        Copy(_layers.PathOf("tmp"), "/tmp", depth: 0);
        foreach (LaunchBind scratch in Scratch)
        {
            Copy(scratch.Source, scratch.Target, depth: 0);
            FolderTree.Delete(scratch.Source);
        }
        return (copied, leftOut);

        void Copy(string path, string guestPath, int depth)
        {
            bool isTemporary = VolatileFiles.IsTemporary(guestPath);
            if (depth > VolatileFiles.MaximalDepth || VolatileFiles.IsWorthless(guestPath) || (IsRecipe && isTemporary))
                return;
            using FolderHandle? folder = FolderHandle.Open(path);
            if (folder is null)
                return;
            FileSystemInfo[] entries =
            [
                .. from entry in new DirectoryInfo(folder.PathOf("")).GetFileSystemInfos()
                where !(isTemporary && VolatileFiles.IsOfRuntime(entry))
                // Temporary files must not use up the space before the others are saved.
                orderby VolatileFiles.IsTemporary("/" + entry.Name)
                select entry,
            ];
            // A database's new journal is useless without the older files beside it.
            bool hasData = entries.Any(entry => VolatileFiles.HasData(entry, since));
            foreach (FileSystemInfo entry in entries)
            {
                // .NET cannot address a name that is not UTF-8.
                if (!entry.Exists)
                    leftOut++;
                else if (entry is DirectoryInfo)
                    Copy(folder.PathOf(entry.Name), Path.Join(guestPath, entry.Name), depth + 1);
                else if (hasData && entry is FileInfo { Length: > 0, LinkTarget: null } file)
                    CopyFile(file, Path.Join(target, guestPath));
            }
        }

        void CopyFile(FileInfo file, string folder)
        {
            if (file.Length > maximalBytes)
            {
                leftOut++;
                return;
            }
            Directory.CreateDirectory(folder);
            var options = new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = Private,
            };
            using FileStream source = file.OpenRead();
            using var copy = new FileStream(Path.Join(folder, file.Name), options);
            source.CopyTo(copy);
            maximalBytes -= file.Length;
            copied++;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _layers.Dispose();
}
