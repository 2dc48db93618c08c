using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;
using VersionManager.Storage;
using static VersionManager.ProxyService.Folders.HostPaths;

namespace VersionManager.ProxyService.Folders;

/// <summary>
/// Grants host paths to applications (docs/reference/host-folders.md). Changes are durable, and can be repeated.
/// </summary>
internal sealed class FolderGrants(
    DataFolder data,
    GrantStore store,
    HostPaths paths,
    SocketLinks sockets,
    ReleaseStore releases,
    IGuestHost guests
)
{
    private readonly Lock _lock = new();

    /// <summary>Refuses what <see cref="Grant"/> would, except a shared folder that has yet to be created.</summary>
    /// <exception cref="RefusalException">The grant is not possible.</exception>
    public void Check(string application, FolderGrant grant)
    {
        string path = paths.Check(grant);
        if (grant.Create)
        {
            RequireTrustedLinks(grant);
            RequireMountedParent(path);
        }
        if (grant.Kind is FolderKind.State or FolderKind.Disk)
            RequireFolder(path);
        if (grant.Kind == FolderKind.State)
            CheckState(new ReleaseKey(application, grant.Version!), IndexOf(application, grant), path);
        else
            CheckOther(Describe(application, grant, path), grant.Create);
    }

    /// <summary>Grants a path. Guests that run keep what they were booted with.</summary>
    /// <exception cref="RefusalException">The grant is not possible.</exception>
    public void Grant(string application, FolderGrant grant)
    {
        lock (_lock)
        {
            Check(application, grant);
            string path = Resolve(grant);
            if (grant.Kind == FolderKind.State)
            {
                if (!Has(application, grant))
                    data.StorageOf(new(application, grant.Version!)).Place(IndexOf(application, grant), path, IsMount(path));
                return;
            }
            bool isPending = grant is { Kind: FolderKind.Shared, Create: true } && !Path.Exists(path);
            if (isPending)
                RequireRootsParent(path);
            else if (grant.Kind == FolderKind.Shared)
                RequireFolder(path);
            if (grant.Kind == FolderKind.Disk)
                PrepareDisk(VersionStorage.FolderOn(path, application));
            GrantedPath added = Describe(application, grant, path) with
            {
                IsPending = isPending,
                NamedPath = grant.Create && path != grant.HostPath ? grant.HostPath : null,
            };
            store.Change(all => all.Where(other => !Replaces(added, other, grant.Create)).Append(added));
        }
    }

    /// <summary>Withdraws the grant of a path, if there is one. No data is deleted.</summary>
    /// <exception cref="RefusalException">It is the state of a version that has a guest.</exception>
    public void Revoke(string application, FolderGrant grant)
    {
        lock (_lock)
        {
            if (FindState(application, grant) is { } state)
            {
                var key = new ReleaseKey(application, grant.Version!);
                RequireNoGuest(key);
                data.StorageOf(key).Unplace(state.Index);
            }
            else if (FindOther(application, grant) is { } granted)
            {
                sockets.Withdraw(granted, () => store.Change(all => all.Where(other => other != granted)));
            }
        }
    }

    /// <summary>Whether the host path is granted as that kind.</summary>
    public bool Has(string application, FolderGrant grant) =>
        FindState(application, grant) is not null || FindOther(application, grant) is not null;

    /// <summary>The real host path of each state folder of a version, in the order of its release.</summary>
    public IReadOnlyList<string> StateOf(ReleaseKey key) =>
        [.. Enumerable.Range(0, releases.Require(key).Manifest.State.Count).Select(data.StorageOf(key).Location)];

    /// <summary>A version's folder on a granted disk; null for none.</summary>
    public string? DiskOf(ReleaseKey key) => data.StorageOf(key).Disk;

    /// <summary>The host paths of an application's granted sockets.</summary>
    public IReadOnlyList<string> SocketsOf(string application) =>
        [
            .. from grant in store.All
            where grant.Application == application && grant.Kind == FolderKind.Socket
            select grant.HostPath,
        ];

    /// <summary>Refuses what <see cref="MoveState"/> would.</summary>
    /// <exception cref="RefusalException">The folder cannot be renamed to that path.</exception>
    public void CheckMove(ReleaseKey key, int index, string hostPath) => _ = PlanMove(key, index, hostPath);

    /// <summary>The position of a host folder among a version's state folders; null if it is not one of them.</summary>
    public int? IndexOfState(ReleaseKey key, string hostPath)
    {
        data.StorageOf(key).FinishMoves();
        return FindState(key.Application, new FolderGrant(FolderKind.State, hostPath, Version: key.Version))?.Index;
    }

    /// <summary>Renames a state folder, also while its guest runs, and makes it the operator's.</summary>
    /// <exception cref="RefusalException">The folder cannot be renamed to that path.</exception>
    public void MoveState(ReleaseKey key, int index, string hostPath)
    {
        lock (_lock)
        {
            if (PlanMove(key, index, hostPath) is ({ } state, { } target))
                data.StorageOf(key).Move(state, target);
        }
    }

    /// <summary>Renames an application's folders, but not while one of its guests starts: that one has read the old paths, and
    /// would mount whatever replaces them.</summary>
    /// <exception cref="RefusalException">A guest is starting.</exception>
    public void RenameUnlessStarting(string application, Action rename)
    {
        lock (_lock)
            lock (VersionStorage.Moving)
            {
                if (guests.All.Any(guest => guest.Application == application && guest.State == GuestState.Starting))
                    throw Refuse($"It is renamed when no guest of '{application}' is starting.");
                rename();
            }
    }

    /// <summary>Refuses a path that has files, or that another version or a grant uses.</summary>
    /// <exception cref="RefusalException">The version's state folder cannot get that path.</exception>
    public void RequireFree(ReleaseKey key, string path)
    {
        RequireUnused(key, path);
        if (Path.Exists(path) && (!Directory.Exists(path) || HasEntries(path)))
            throw Refuse($"{path} is not empty.", "Move its files away, or choose another folder.");
    }

    /// <summary>Describes a process outside guests that uses a version's state on the host; null for none.</summary>
    public string? FindHostUser(ReleaseKey key) => HostFolders.FindHostUser(data.StorageOf(key));

    private (StateFolder State, string Target)? PlanMove(ReleaseKey key, int index, string hostPath)
    {
        VersionStorage storage = data.StorageOf(key);
        storage.FinishMoves();
        StateFolder state = storage.Find(index) ?? throw Refuse($"{key} has no state folder number {index} on this node.");
        if (HostFolders.FindProblem(storage, state) is { } problem)
            throw Refuse(problem);
        string target = paths.Check(new FolderGrant(FolderKind.State, hostPath, Version: key.Version));
        if (state.IsOperators && state.Path == target)
            return null;
        RequireTrustedLinks(hostPath);
        if (storage.Folders.Any(other => other.Index != index && ReleaseRules.Covers(state.Path, other.Path)))
            throw Refuse($"{state.Path} cannot be moved: another state folder of {key} is inside it.");
        if (ReleaseRules.Covers(state.Path, target))
            throw Refuse($"{state.Path} cannot be moved into itself.");
        RequireFree(key, target);
        if (IsMount(target) || HostMount.Containing(target) != HostMount.Containing(RootedPath.Resolve("/", state.Path)))
            throw Refuse(
                $"{state.Path} cannot be renamed to {target}, which is on another file system.",
                "Choose a folder on the same file system."
            );
        return (state, target);
    }

    private void CheckState(ReleaseKey key, int index, string path)
    {
        VersionStorage storage = data.StorageOf(key);
        StateFolder? present = storage.Find(index);
        if (present is { IsOperators: true } && present.Path == path)
            return;
        RequireNoGuest(key);
        if (present is not null && (present.IsOperators || !Directory.Exists(present.Path) || HasEntries(present.Path)))
            throw Refuse(
                $"{key} already has that state folder, at {present.Path}.",
                present.IsOperators ? "Remove that grant first." : "Delete it with Stop-AppVersion -RemoveState first."
            );
        RequireUnused(key, path);
    }

    private void RequireUnused(ReleaseKey key, string path)
    {
        // The operator's folders of one version may be nested.
        foreach ((ReleaseKey owner, string used, bool isOperators) in UsedPaths())
        {
            if (owner == key && isOperators ? used == path : Overlap(used, path))
                throw Refuse(
                    $"{path} overlaps {used}, which has the state of {owner}.",
                    isOperators ? "Choose another folder, or remove that grant with Remove-AppFolder." : "Choose another folder."
                );
        }
        if (store.All.FirstOrDefault(other => Collides(other, path)) is { } granted)
            throw Refuse($"{path} overlaps {granted.HostPath}, which is granted to {granted.Application}.");
    }

    private void CheckOther(GrantedPath grant, bool takesGuestPath)
    {
        foreach ((ReleaseKey owner, string used, _) in UsedPaths())
        {
            if (Collides(grant, used))
                throw Refuse($"{grant.HostPath} overlaps {used}, which has the state of {owner}.", "Choose another folder.");
        }
        foreach (
            GrantedPath other in store.All.Where(other => other.Kind == grant.Kind && !Replaces(grant, other, takesGuestPath))
        )
        {
            if (other.Application == grant.Application && other.GuestPath == grant.GuestPath)
                throw Refuse($"{grant.GuestPath} of {grant.Application} is already {other.HostPath}.", "Remove that grant.");
            if (grant.Kind == FolderKind.Socket && other.HostPath == grant.HostPath)
                throw Refuse($"The socket {grant.HostPath} is granted to {other.Application}.");
        }
        // Such a guest could not be restarted.
        foreach (GuestInfo guest in guests.All.Where(guest => guest.Application == grant.Application))
        {
            if (
                releases.Find(new(guest.Application, guest.Version)) is { } release
                && HostFolders.FindConflict(release.Manifest, grant) is { } conflict
            )
                throw Refuse(conflict);
        }
    }

    private IEnumerable<(ReleaseKey Owner, string Path, bool IsOperators)> UsedPaths()
    {
        foreach ((ReleaseKey key, VersionStorage storage) in VersionStorage.FindAll(data.Guests))
        {
            if (storage.Disk is { } disk)
                yield return (key, disk, false);
            foreach (StateFolder state in storage.Folders.Where(state => state.IsOperators))
                yield return (key, state.Path, true);
        }
    }

    private int IndexOf(string application, FolderGrant grant)
    {
        Release release = releases.Require(new ReleaseKey(application, grant.Version!));
        string path = grant.GuestPath ?? grant.HostPath;
        IReadOnlyList<string> state = release.Manifest.State;
        return state.ToList().IndexOf(path) is >= 0 and var index
            ? index
            : throw Refuse(
                $"{release.Key} has no state folder {path}.",
                state.Count == 0 ? "Its release has none." : $"Give one of these as the guest path: {string.Join(", ", state)}."
            );
    }

    // By the host path alone, because the release may be gone.
    private StateFolder? FindState(string application, FolderGrant grant) =>
        grant is { Kind: FolderKind.State, Version: { } version }
            ? data.StorageOf(new(application, version))
                .Folders.FirstOrDefault(state => state.IsOperators && Names(grant, state.Path))
            : null;

    private GrantedPath? FindOther(string application, FolderGrant grant) =>
        store.All.FirstOrDefault(other =>
            other.Application == application && other.Kind == grant.Kind && Names(grant, other.HostPath)
        );

    private void RequireNoGuest(ReleaseKey key)
    {
        if (guests.HasLiveGuest(key) || guests.OneOffs.Of(key) is not null)
            throw new RefusalException(ProblemCode.VersionInUse, $"{key} has a guest.", "Stop it first.");
    }

    private static bool Names(FolderGrant grant, string path) => grant.HostPath == path || Resolve(grant) == path;

    // Whether the grant would let a second process write to a state folder, or have it deleted.
    private static bool Collides(GrantedPath grant, string state) =>
        grant.Kind == FolderKind.Disk
            ? ReleaseRules.Covers(state, VersionStorage.FolderOn(grant.HostPath, grant.Application))
            : !grant.ReadOnly && Overlap(grant.HostPath, state);

    private static bool Replaces(GrantedPath added, GrantedPath other, bool takesGuestPath) =>
        (added.Application, added.Kind) == (other.Application, other.Kind)
        && (
            added.Kind == FolderKind.Disk
            || added.HostPath == other.HostPath
            || (takesGuestPath && added.GuestPath == other.GuestPath)
        );

    private static GrantedPath Describe(string application, FolderGrant grant, string path) =>
        new(application, grant.Kind, path, grant.GuestPath ?? grant.HostPath, grant.ReadOnly, IsMount(path));

    // Its presence shows later that the disk is mounted. It is closed like the data folder's guests.
    private static void PrepareDisk(string folder)
    {
        string parent = Path.GetDirectoryName(folder)!;
        Directory.CreateDirectory(parent, (UnixFileMode)0b111_000_000);
        // A user who can write to the disk may have created it first, and could then redirect root's changes below it.
        if (
            new FileInfo(parent).LinkTarget is not null
            || (Environment.IsPrivilegedProcess && FileStatus.Read(parent, followsLink: false)?.User != 0)
        )
            throw Refuse($"{parent} is a link, or belongs to another user.", "Move it away.");
        Directory.CreateDirectory(folder);
        FolderSync.Flush(parent);
        FolderSync.Flush(Path.GetDirectoryName(parent)!);
    }

    private static void RequireFolder(string path)
    {
        if (!Directory.Exists(path))
            throw Refuse($"The node has no folder {path}.", "Create it first, with the owner and mode that it should have.");
    }

    // A user who can write to the parent could swap another folder in, to which root would give a new owner.
    private static void RequireRootsParent(string path)
    {
        string parent = path;
        while (!Directory.Exists(parent))
            parent = Path.GetDirectoryName(parent)!;
        bool isOpen = (File.GetUnixFileMode(parent) & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0;
        if (isOpen || (Environment.IsPrivilegedProcess && FileStatus.Read(parent, followsLink: false)?.User != 0))
            RequireFolder(path);
    }

    // A folder below an empty mount point would get the files that are meant for the disk or the file server.
    private static void RequireMountedParent(string path)
    {
        if (HostPaths.FindUnmounted(path, File.Exists("/etc/fstab") ? File.ReadLines("/etc/fstab") : [], IsMount) is { } point)
            throw Refuse($"{path} belongs on the file system of {point}, which is not mounted.", "Mount it first.");
    }

    private static bool IsMount(string path) => HostMount.Containing(path) == path;

    private static bool HasEntries(string folder) => Directory.EnumerateFileSystemEntries(folder).Any();
}
