using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;

namespace VersionManager.ProxyService.Folders;

/// <summary>Moves versions' state folders to and from an imported server's data paths. Every step can be repeated.</summary>
/// <remarks>A running server keeps its folder, because its guest has mounted it.</remarks>
internal sealed class DataPathMover(FolderGrants grants, GrantStore granted, DataFolder folder, ReleaseStore store)
{
    /// <summary>The real path of a version's state folder; null if it is missing, as when the operator has deleted it.</summary>
    public string? Locate(ReleaseKey key, int index) =>
        folder.StorageOf(key).Find(index) is { } state && Directory.Exists(state.Path) ? RealOf(state).Path : null;

    /// <summary>Whether a version's state folder is at a path. It may be missing there during a restore.</summary>
    public bool IsAt(ReleaseKey key, int index, string path) =>
        folder.StorageOf(key).Find(index)?.Path == path || IsMountedAt(key, index, path);

    /// <summary>The version whose folder is at a data path; null for none.</summary>
    public ReleaseKey? FindOccupant(ImportedData data, int index) =>
        VersionsOf(data).Where(key => IsAt(key, index, data.Paths[index])).Cast<ReleaseKey?>().FirstOrDefault();

    public void FinishMoves(ImportedData data)
    {
        foreach (ReleaseKey key in VersionsOf(data))
            folder.StorageOf(key).FinishMoves();
    }

    /// <summary>Refuses what <see cref="Vacate"/> would.</summary>
    /// <exception cref="RefusalException">The folder at the path must stay.</exception>
    public void CheckVacate(ImportedData data, int index, ReleaseKey? next)
    {
        string path = data.Paths[index];
        if (FindOccupant(data, index) is not { } occupant || !Directory.Exists(path))
            return;
        string[] mounts = [.. HostMount.Paths().Where(mount => ReleaseRules.Covers(path, mount))];
        if (mounts.Contains(path) && !IsMountedAt(occupant, index, path))
            throw HostPaths.Refuse("It is a mount point, so it cannot be renamed.");
        if (mounts.FirstOrDefault(mount => mount != path) is { } inner)
            throw HostPaths.Refuse($"It cannot be renamed while a file system is mounted at {inner}.");
        if (granted.All.FirstOrDefault(grant => ReleaseRules.Covers(path, grant.HostPath)) is { } other)
            throw HostPaths.Refuse($"It cannot be renamed while {other.HostPath} is granted to '{other.Application}'.");
        if (HostFolders.FindHostUser(path) is { } user)
            throw HostPaths.Refuse($"It is renamed when no other program uses it: {user}.");
        if (!folder.StorageOf(occupant).HostPaths.Contains((index, path)))
            grants.CheckMove(occupant, index, VersionStorage.Aside(path, occupant.Version));
        if (
            next is { } key
            && ForeignFilesOf(data).In(path) is [var foreign, ..]
            && (Locate(key, index) is not { } target || HostMount.Containing(target) != HostMount.Containing(path))
        )
            throw HostPaths.Refuse($"{path}/{foreign} is not the server's, and could not keep its path. Move it away.");
    }

    /// <summary>Frees a data path. A later version's folder returns to its place, and any other becomes PATH.VERSION.</summary>
    /// <param name="data">The imported server.</param>
    /// <param name="index">The path's position.</param>
    /// <param name="next">The version that gets the path next, and so the files that are not the server's; null for none.</param>
    public void Vacate(ImportedData data, int index, ReleaseKey? next)
    {
        string path = data.Paths[index];
        CheckVacate(data, index, next);
        if (next is { } heir && FindOccupant(data, index) is not null && Locate(heir, index) is { } target)
            ForeignFilesOf(data).Move(path, target);
        foreach (ReleaseKey key in VersionsOf(data))
        {
            VersionStorage storage = folder.StorageOf(key);
            if (storage.Find(index)?.Path == path && !Directory.Exists(path))
                continue;
            if (storage.HostPaths.Contains((index, path)))
                storage.Vacate(index, path);
            else if (IsAt(key, index, path))
                grants.MoveState(key, index, VersionStorage.Aside(path, key.Version));
        }
    }

    /// <summary>Refuses a later version that cannot have a data path.</summary>
    /// <exception cref="RefusalException">It cannot.</exception>
    public void CheckOccupy(ImportedData data, int index, ReleaseKey key)
    {
        string state = Locate(key, index) ?? throw HostPaths.Refuse("That version has no such state folder.");
        // A package's scripts give the folder at that path to the imported server's account.
        if (Locate(data.Key, index) is { } imported && FileOwner.Of(imported) != FileOwner.Of(state))
            throw HostPaths.Refuse("That version has another user than the imported server. Give both the same -User.");
    }

    /// <summary>Gives a free data path to a version's folder: by a mount if it is the operator's, or on another file system.</summary>
    public void Occupy(ImportedData data, int index, ReleaseKey key)
    {
        string path = data.Paths[index];
        if (key == data.Key)
        {
            grants.MoveState(key, index, path);
            return;
        }
        CheckOccupy(data, index, key);
        grants.RequireFree(key, path);
        if (!Directory.Exists(Path.GetDirectoryName(path)))
            throw HostPaths.Refuse($"{Path.GetDirectoryName(path)} is missing.");
        VersionStorage storage = folder.StorageOf(key);
        StateFolder state = RealOf(storage.Find(index)!);
        bool renames = !state.IsOperators && HostMount.Containing(state.Path) == HostMount.Containing(path);
        if (!state.IsOperators)
            FolderAccess.Copy(Locate(data.Key, index), state.Path);
        else if (!IsReachable(state.Path))
            throw HostPaths.Refuse($"A mount would open {state.Path} to users who cannot enter its parents.");
        // 0.5.0 left them in the imported folder.
        if (renames && Locate(data.Key, index) is { } imported)
            ForeignFilesOf(data).Move(imported, state.Path);
        storage.Occupy(state, path, renames);
    }

    public ForeignFiles ForeignFilesOf(ImportedData data) =>
        new(
            data.Kind,
            from release in store.All.Values
            where data.Kind == ServerKind.Redis && release.Key.Application == data.Key.Application
            from file in new DirectoryInfo(release.Tree).EnumerateFiles("*.conf")
            where file.LinkTarget is null
            from line in File.ReadLines(file.FullName)
            select line
        );

    private static StateFolder RealOf(StateFolder state) =>
        state.IsLinked ? state : state with { Path = RootedPath.Resolve("/", state.Path) };

    private static bool IsReachable(string path) =>
        (File.GetUnixFileMode(path) & (UnixFileMode)0b000_111_111) == 0 || HasOpenParents(path);

    private static bool HasOpenParents(string path) =>
        Path.GetDirectoryName(path) is not { } parent
        || (File.GetUnixFileMode(parent).HasFlag(UnixFileMode.OtherExecute) && HasOpenParents(parent));

    private bool IsMountedAt(ReleaseKey key, int index, string path) =>
        Locate(key, index) is { } own
        && own != path
        && FileStatus.Read(own, followsLink: false) == FileStatus.Read(path, followsLink: false);

    private IEnumerable<ReleaseKey> VersionsOf(ImportedData data) =>
        VersionStorage
            .FindAll(folder.Guests)
            .Select(version => version.Key)
            .Where(key => key.Application == data.Key.Application);
}
