using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Storage;

namespace VersionManager.Guests.Registry;

/// <summary>Where a state folder is.</summary>
/// <param name="Index">Its position in the release's <c>state</c>.</param>
/// <param name="Path">Its real path on the node. It is missing while its disk is not mounted.</param>
/// <param name="IsLinked">Whether it is outside the daemon's data folder.</param>
/// <param name="IsOperators">Whether it is the operator's, and so never deleted.</param>
internal sealed record StateFolder(int Index, string Path, bool IsLinked, bool IsOperators);

/// <summary>The state folders of one version.</summary>
/// <remarks>
/// <c>state/N</c> is a folder, an absolute link to the operator's folder, or the link <c>../disk/N</c>. <c>disk</c> links to the
/// version's folder on a granted disk. The links are the only record: no damaged file can lose them, deletion does not follow
/// them, and earlier daemons find the data through them. <c>host.N</c> links to an imported server's data path, to which the
/// folder was renamed, or at which it is mounted.
/// </remarks>
/// <param name="Root">The version's folder, <c>guests/APPLICATION/VERSION</c>.</param>
internal sealed record VersionStorage(string Root)
{
    private const UnixFileMode Private = (UnixFileMode)0b111_000_000;
    private const string MovePrefix = "move.",
        HostPrefix = "host.";

    /// <summary>Held during a move. A boot waits for it, and so does not take that move for an interrupted one.</summary>
    public static readonly Lock Moving = new();

    /// <summary>The version's folder on a granted disk; null for none.</summary>
    public string? Disk => new FileInfo(DiskLink).LinkTarget;

    /// <summary>The state folders that the version has, in order.</summary>
    public IReadOnlyList<StateFolder> Folders =>
        [.. Numbers(Path.Combine(Root, "state"), "").Order().Select(Find).OfType<StateFolder>()];

    /// <summary>A place for a new folder, from which it can be renamed to <see cref="Location"/>.</summary>
    public string Staging => Path.Combine(Disk ?? Root, "seed");

    /// <summary>The imported server's paths that the version has, by the position of their state folders.</summary>
    public IReadOnlyList<(int Index, string Path)> HostPaths =>
        [
            .. from index in Numbers(Root, HostPrefix)
            let path = new FileInfo(HostLink(index)).LinkTarget
            where path is not null
            select (index, path),
        ];

    private string DiskLink => Path.Combine(Root, "disk");

    /// <summary>The folder on a granted disk that has an application's versions.</summary>
    public static string FolderOn(string disk, string application) => Path.Combine(disk, "vmproxy-state", application);

    /// <summary>Where a version's folder is kept while another version has its path.</summary>
    public static string Aside(string path, Version version) => $"{path}.{version}";

    /// <summary>Every version that has a folder in the data folder's <c>guests</c>, shadows included.</summary>
    public static IEnumerable<(ReleaseKey Key, VersionStorage Storage)> FindAll(string guests) =>
        from application in Entries(guests)
        from folder in Entries(application)
        let version = Version.TryParse(Path.GetFileName(folder), out Version? parsed) ? parsed : null
        where version is not null
        select (new ReleaseKey(Path.GetFileName(application), version), new VersionStorage(folder));

    /// <summary>A state folder; null if the version does not have it yet.</summary>
    public StateFolder? Find(int index) =>
        new FileInfo(Entry(index)).LinkTarget switch
        {
            null => Directory.Exists(Entry(index)) ? new(index, Entry(index), IsLinked: false, IsOperators: false) : null,
            ['/', ..] target => new(index, target, IsLinked: true, IsOperators: true),
            _ => new(index, Path.Combine(Disk ?? DiskLink, Name(index)), IsLinked: true, IsOperators: false),
        };

    /// <summary>Where a state folder is, or is to be created.</summary>
    public string Location(int index) => Find(index)?.Path ?? (Disk is { } disk ? Path.Combine(disk, Name(index)) : Entry(index));

    /// <summary>Whether an operator's folder was a mount point when it was granted.</summary>
    public bool IsMount(int index) => File.Exists(MountMarker(index));

    /// <summary>Has missing state folders created in <paramref name="folder"/>, which is deleted with the version.</summary>
    /// <exception cref="IOException">The folder has files.</exception>
    public void UseDisk(string folder)
    {
        if (Entries(folder).Length > 0)
            throw new IOException($"{folder} has files of an earlier installation. Move them, or grant them with Set-AppFolder.");
        Directory.CreateDirectory(folder, Private);
        FolderSync.Flush(Path.GetDirectoryName(folder)!);
        Link(DiskLink, folder);
    }

    /// <summary>Records a state folder that was created at its <see cref="Location"/>.</summary>
    public void Adopt(int index)
    {
        if (Find(index) is not null || Disk is not { } disk)
            return;
        FolderSync.Flush(Location(index));
        FolderSync.Flush(disk);
        Link(Entry(index), "../disk/" + Name(index));
    }

    /// <summary>Makes the operator's folder a state folder, in place of a missing or empty one.</summary>
    public void Place(int index, string folder, bool isMount)
    {
        if (Find(index) is { IsOperators: false } empty && Directory.Exists(empty.Path))
            Directory.Delete(empty.Path);
        Directory.CreateDirectory(Root);
        if (isMount)
            AtomicFile.Write(MountMarker(index), []);
        else
            File.Delete(MountMarker(index));
        Link(Entry(index), folder);
    }

    /// <summary>Forgets the operator's folder, which stays as it is.</summary>
    public void Unplace(int index)
    {
        File.Delete(Entry(index));
        FolderSync.Flush(Path.GetDirectoryName(Entry(index))!);
        File.Delete(MountMarker(index));
        File.Delete(HostLink(index));
    }

    /// <summary>Gives a state folder an imported server's path, until <see cref="Vacate"/>.</summary>
    /// <param name="state">The folder, by its real path.</param>
    /// <param name="path">A missing or empty folder.</param>
    /// <param name="renames">Whether to rename the folder. Otherwise it is mounted there.</param>
    public void Occupy(StateFolder state, string path, bool renames)
    {
        Link(HostLink(state.Index), path);
        if (renames)
        {
            Move(state, path);
            return;
        }
        using FolderHandle source = FolderHandle.Find(state.Path) ?? throw new IOException($"{state.Path} is missing.");
        using FolderHandle target = FolderHandle.Create(path);
        // After a reboot, jobs must not take the empty mount point for the data.
        File.SetUnixFileMode(target.PathOf("."), UnixFileMode.None);
        ProcessCalls.Mount(source.PathOf("."), target.PathOf("."), null, MountFlags.Bind, null);
        // The first handle still leads to the folder below the mount.
        using FolderHandle mounted = FolderHandle.Find(path) ?? throw new IOException($"{path} has been moved.");
        const MountFlags Data = MountFlags.NoSetUser | MountFlags.NoDevices | MountFlags.NoExecute;
        if (FileStatus.Read(mounted.PathOf("."), followsLink: false) == FileStatus.Read(source.PathOf("."), followsLink: false))
            ProcessCalls.Mount(null, mounted.PathOf("."), null, MountFlags.Bind | MountFlags.Remount | Data, null);
    }

    /// <summary>Frees the path that <see cref="Occupy"/> has given to a state folder, which returns to where it was.</summary>
    public void Vacate(int index, string path)
    {
        lock (Moving)
        {
            using FolderHandle? parent = FolderHandle.Find(Path.GetDirectoryName(path)!);
            string? entry = parent?.PathOf(Path.GetFileName(path));
            if (Find(index)?.Path == path)
            {
                FileSystemCalls.Rename(entry ?? throw new IOException($"{path} is missing."), Returning(index));
                FolderSync.Flush(Disk ?? Root);
                FolderSync.Flush(parent!.PathOf(""));
                FinishReturn(index);
            }
            else if (entry is not null)
                RemoveMount(index, entry);
            File.Delete(HostLink(index));
            FolderSync.Flush(Root);
        }
    }

    /// <summary>Renames a state folder to <paramref name="target"/>, and makes it the operator's.</summary>
    /// <exception cref="IOException">The target has files, or is on another file system.</exception>
    public void Move(StateFolder state, string target)
    {
        lock (Moving)
        {
            string source = Path.GetDirectoryName(state.Path)!;
            using FolderHandle? from = state.IsLinked ? FolderHandle.Create(source) : null;
            using FolderHandle to = FolderHandle.Create(Path.GetDirectoryName(target)!);
            // The link is durable before the rename, so that FinishMoves finds the folder after a crash.
            Link(MoveLink(state.Index), target);
            FileSystemCalls.Rename(from?.PathOf(Path.GetFileName(state.Path)) ?? state.Path, to.PathOf(Path.GetFileName(target)));
            FolderSync.Flush(to.PathOf(""));
            FolderSync.Flush(source);
            FinishMove(state.Index);
        }
    }

    /// <summary>Completes the interrupted moves whose folder was renamed, and forgets the others.</summary>
    public void FinishMoves()
    {
        lock (Moving)
        {
            foreach (int index in Numbers(Root, MovePrefix))
            {
                if (Directory.Exists(Entry(index)))
                    File.Delete(MoveLink(index));
                else if (Directory.Exists(MoveLink(index)) || Find(index) is null)
                    FinishMove(index);
            }
            foreach ((int index, _) in HostPaths)
                FinishReturn(index);
        }
    }

    /// <summary>Frees the paths at which <see cref="Occupy"/> has mounted a folder.</summary>
    public void RemoveMounts()
    {
        foreach ((int index, string path) in HostPaths.Where(host => Find(host.Index)?.Path != host.Path))
            Vacate(index, path);
    }

    /// <summary>Deletes all that the version has, except the operator's folders.</summary>
    public void Delete()
    {
        RemoveMounts();
        if (Disk is { } disk)
            FolderTree.Delete(disk);
        FolderTree.Delete(Root);
    }

    /// <summary>Deletes the version's folder if nothing is in it.</summary>
    public void DeleteIfEmpty()
    {
        if (Directory.Exists(Root) && Entries(Root) is [])
            Directory.Delete(Root);
    }

    private void FinishMove(int index)
    {
        FileSystemCalls.Rename(MoveLink(index), Entry(index));
        FolderSync.Flush(Path.GetDirectoryName(Entry(index))!);
    }

    private void FinishReturn(int index)
    {
        // The server's account may own the path's parent, and have put a link or a file in the folder's place.
        using FolderHandle? returned = FolderHandle.Open(Returning(index));
        if (returned is not null)
        {
            File.Delete(Entry(index));
            FileSystemCalls.Rename(Returning(index), Location(index));
            FolderSync.Flush(Path.GetDirectoryName(Location(index))!);
        }
        else if (FileStatus.Read(Returning(index), followsLink: false) is not null)
            File.Delete(Returning(index));
        if (Directory.Exists(Location(index)))
            Adopt(index);
    }

    private void RemoveMount(int index, string entry)
    {
        if (FileStatus.Read(entry, followsLink: false) == FileStatus.Read(Location(index), followsLink: false))
            ProcessCalls.Unmount(entry);
        if (FileStatus.Read(entry, followsLink: false) is { Mode: UnixFileMode.None } && Entries(entry) is [])
            Directory.Delete(entry);
    }

    private void Link(string path, string target)
    {
        string staged = Path.Combine(Root, "link.new"),
            application = Path.GetDirectoryName(Root)!,
            state = Directory.CreateDirectory(Path.Combine(Root, "state")).FullName;
        File.Delete(staged);
        File.CreateSymbolicLink(staged, target);
        FileSystemCalls.Rename(staged, path);
        foreach (string folder in new[] { state, Root, application, Path.GetDirectoryName(application)! })
            FolderSync.Flush(folder);
    }

    private string Entry(int index) => Path.Combine(Root, "state", Name(index));

    private string MoveLink(int index) => Path.Combine(Root, MovePrefix + Name(index));

    private string HostLink(int index) => Path.Combine(Root, HostPrefix + Name(index));

    private string Returning(int index) => Path.Combine(Disk ?? Root, "return." + Name(index));

    private string MountMarker(int index) => Path.Combine(Root, "mount." + Name(index));

    private static string Name(int index) => index.ToString(CultureInfo.InvariantCulture);

    private static IEnumerable<int> Numbers(string folder, string prefix)
    {
        foreach (string entry in Entries(folder, prefix + "*"))
            if (int.TryParse(Path.GetFileName(entry)[prefix.Length..], NumberStyles.None, null, out int number))
                yield return number;
    }

    private static string[] Entries(string folder, string pattern = "*")
    {
        try
        {
            return Directory.Exists(folder) ? Directory.GetFileSystemEntries(folder, pattern) : [];
        }
        catch (DirectoryNotFoundException)
        {
            // The version was removed meanwhile.
            return [];
        }
    }
}
