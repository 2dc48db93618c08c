using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Users;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Gives each server of a handover by replication its own folder, and the one that stays the data path.</summary>
/// <remarks>A running server keeps a renamed folder, which is its working directory. Root deletes no file here, because the
/// service may own the parent. Every step after the first can be repeated.</remarks>
internal sealed class ReplicaFolders(FolderGrants folders, DataFolder data, ReleaseStore store)
{
    /// <exception cref="RefusalException">A folder has one of the names that the handover needs.</exception>
    public static void RequireFree(string path)
    {
        if (Array.Find([HostPlan.IncomingFolder(path), HostPlan.ReplacedFolder(path)], Path.Exists) is { } taken)
            throw HostPaths.Refuse($"{taken} exists already.", "Move it away.");
    }

    /// <summary>Replaces the version's grant of the host's folder with one of an empty folder.</summary>
    public void BeginImport(HandoverRecord record)
    {
        (ReleaseKey key, string path) = (record.Key, PathOf(record));
        folders.Revoke(key.Application, new(FolderKind.State, path, Version: key.Version));
        Create(key, HostPlan.IncomingFolder(path), path);
        folders.Grant(key.Application, IncomingGrant(record));
    }

    /// <summary>Whether the guest's folder does not have the data path yet, so that the host's server may still run.</summary>
    public bool IsImportPending(HandoverRecord record) =>
        folders.IndexOfState(record.Key, HostPlan.IncomingFolder(PathOf(record))) is not null;

    /// <summary>The host's server must have stopped.</summary>
    public void CompleteImport(HandoverRecord record) => TakePath(record, HostPlan.ReplacedFolder(PathOf(record)));

    /// <summary>The guest must have stopped.</summary>
    public void RevertImport(HandoverRecord record) => folders.Revoke(record.Key.Application, IncomingGrant(record));

    /// <summary>Renames the guest's folder, and leaves an empty one at the data path.</summary>
    public void BeginExport(HandoverRecord record)
    {
        string path = PathOf(record);
        folders.MoveState(record.Key, 0, HostPlan.ReplacedFolder(path));
        Create(record.Key, path, HostPlan.ReplacedFolder(path));
    }

    /// <summary>Makes the host's folder the version's, as after an export by a restart. The guest must have stopped.</summary>
    public void CompleteExport(HandoverRecord record) => data.StorageOf(record.Key).Place(0, PathOf(record), isMount: false);

    /// <summary>The host's server must have stopped.</summary>
    public void RevertExport(HandoverRecord record)
    {
        string path = PathOf(record);
        if (folders.IndexOfState(record.Key, HostPlan.ReplacedFolder(path)) is not null)
            TakePath(record, HostPlan.IncomingFolder(path));
    }

    /// <summary>Moves the unused folder's files to the data path, and removes it. False if a name is taken.</summary>
    public bool TryMerge(HandoverRecord record, string unused)
    {
        uint user = UserOf(record.Key).Id;
        using FolderHandle? parent = FolderHandle.Find(Path.GetDirectoryName(unused)!),
            source = FolderHandle.Find(unused),
            target = FolderHandle.Find(PathOf(record));
        if (parent is null || source is null)
            return true;
        // The service may have given the name to a folder that is not its own.
        if (target is null || FileOwner.Of(source.PathOf(".")) != user || FileOwner.Of(target.PathOf(".")) != user)
            return false;
        if (!TryMoveEntries(source, target))
            return false;
        Directory.Delete(parent.PathOf(Path.GetFileName(unused)));
        FolderSync.Flush(parent.PathOf(""));
        return true;
    }

    /// <summary>The real data path.</summary>
    public static string PathOf(HandoverRecord record) =>
        HostPaths.RequireTrustedLinks(HostPaths.Absolute(record.Plan.State![0]!));

    private static bool TryMoveEntries(FolderHandle source, FolderHandle target)
    {
        foreach (string name in Directory.GetFileSystemEntries(source.PathOf("")).Select(entry => Path.GetFileName(entry)))
        {
            if (FileStatus.Read(target.PathOf(name), followsLink: false) is null)
            {
                FileSystemCalls.Rename(source.PathOf(name), target.PathOf(name));
                continue;
            }
            using FolderHandle? from = FolderHandle.Open(source.PathOf(name)),
                to = FolderHandle.Open(target.PathOf(name));
            uint owner = FileOwner.Of(source.PathOf("."));
            if (from is not null && to is not null && FileOwner.Of(from.PathOf(".")) == owner && TryMoveEntries(from, to))
                Directory.Delete(source.PathOf(name));
        }
        FolderSync.Flush(target.PathOf(""));
        return Directory.GetFileSystemEntries(source.PathOf("")) is [];
    }

    private static FolderGrant IncomingGrant(HandoverRecord record) =>
        new(FolderKind.State, HostPlan.IncomingFolder(PathOf(record)), record.Plan.State![0], Version: record.Key.Version);

    private void TakePath(HandoverRecord record, string aside)
    {
        string path = PathOf(record);
        using FolderHandle parent = FolderHandle.Find(Path.GetDirectoryName(path)!)
            ?? throw HostPaths.Refuse($"{path} has been moved.");
        if (Path.Exists(path))
            DurableRename.Folder(parent.PathOf(Path.GetFileName(path)), parent.PathOf(Path.GetFileName(aside)));
        folders.MoveState(record.Key, 0, path);
    }

    private void Create(ReleaseKey key, string path, string model)
    {
        using FolderHandle parent = FolderHandle.Find(Path.GetDirectoryName(path)!)
            ?? throw HostPaths.Refuse($"{model} has been moved.");
        HostUser user = UserOf(key);
        using (FolderHandle created = FolderHandle.Create(path))
        {
            if (!created.IsNew)
                throw HostPaths.Refuse($"{path} exists already.", "Move it away.");
            FileOwner.TryGive(created.PathOf("."), user.Id, user.Group);
        }
        FolderAccess.Copy(model, path);
        FolderSync.Flush(parent.PathOf(""));
    }

    private HostUser UserOf(ReleaseKey key) =>
        HostUser.Find(store.Require(key).Manifest.User) ?? throw HostPaths.Refuse($"The host lacks the user of {key}.");
}
