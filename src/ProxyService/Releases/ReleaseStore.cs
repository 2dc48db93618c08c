using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Releases;

/// <summary>The node's releases. A release is there whole or not at all: it arrives and goes by one rename.</summary>
internal sealed class ReleaseStore
{
    private const string TrashPrefix = ".trash-";

    private static readonly TimeSpan UploadLifetime = TimeSpan.FromDays(7);

    private readonly DataFolder _folder;
    private readonly Lock _lock = new();
    private ImmutableDictionary<ReleaseKey, Release> _releases;

    /// <summary>The store in <paramref name="folder"/>, with the releases that earlier daemons left there.</summary>
    public ReleaseStore(DataFolder folder, ILogger<ReleaseStore> log)
    {
        _folder = folder;
        _releases = Scan(folder.Releases, log);
        // A daemon that was killed did not come to it, and the room may be needed.
        foreach (string trash in Directory.GetDirectories(folder.Uploads, TrashPrefix + "*"))
            FolderTree.Delete(trash);
        RemoveAbandoned(folder.Uploads);
    }

    /// <summary>Raised after a release was added or removed, with no lock held.</summary>
    public event Action? Changed;

    /// <summary>A snapshot of every release.</summary>
    public ImmutableDictionary<ReleaseKey, Release> All => Volatile.Read(ref _releases);

    public Release? Find(ReleaseKey key) => All.GetValueOrDefault(key);

    /// <exception cref="RefusalException">The node does not have the release.</exception>
    public Release Require(ReleaseKey key) =>
        Find(key)
        ?? throw new RefusalException(
            ProblemCode.ReleaseNotFound,
            $"The node has no release of {key}.",
            "Publish it to this node, or ask for the upgrade with a source node that has it."
        );

    /// <summary>The newest release of an application other than <paramref name="except"/>.</summary>
    public Release? Newest(string application, Version except) =>
        All
            .Values.Where(r => r.Manifest.Application == application && r.Manifest.Version != except)
            .MaxBy(r => r.Manifest.Version);

    /// <summary>Makes a finished folder (<c>release.json</c> and <c>tree/</c>) a release of the node, by moving it.</summary>
    /// <param name="prepared">The folder.</param>
    /// <param name="manifest">The release's manifest.</param>
    /// <param name="isUsed">Whether a guest has the tree of the release that is replaced. The tree is then kept until
    /// <see cref="DropReplaced"/>.</param>
    public Release Adopt(string prepared, ReleaseManifest manifest, bool isUsed = false)
    {
        var key = new ReleaseKey(manifest.Application, manifest.Version);
        string target = key.Below(_folder.Releases);
        TreeFolders.Seal(prepared, manifest);
        var release = new Release(manifest, target, SignedManifest.Read(prepared).Digest);
        // The same release, published again because its files were damaged.
        if (release.HasServed)
            File.Create((release with { Folder = prepared }).ServedMark).Dispose();
        // Everything at once: fsync(2) for each of ten thousand files takes minutes on some disks.
        FolderSync.FlushFileSystem(prepared);
        lock (_lock)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            string replaced = Replaced(key);
            // What is kept already is older, and so the one that the guest has.
            if (isUsed && Directory.Exists(target) && !Directory.Exists(replaced))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(replaced)!);
                DurableRename.Folder(target, replaced);
            }
            // Deleted last, which takes long: a daemon that is killed meanwhile has the release all the same.
            string? trash = MoveAside(target);
            DurableRename.Folder(prepared, target);
            FolderSync.Flush(_folder.Releases);
            Volatile.Write(ref _releases, _releases.SetItem(key, release));
            Delete(trash);
        }
        Changed?.Invoke();
        return release;
    }

    /// <summary>Remembers that a version has served on this node.</summary>
    public void SetServed(ReleaseKey key)
    {
        if (Find(key) is not { HasServed: false } release)
            return;
        try
        {
            File.Create(release.ServedMark).Dispose();
            FolderSync.Flush(release.Folder);
        }
        catch (IOException e) when (DiskErrors.IsDiskFull(e))
        {
            // A full disk keeps no version from running, and as long as this one shall run, its state says the same.
        }
    }

    /// <summary>Removes a release and deletes its files; files shared with other releases stay there.</summary>
    public void Remove(ReleaseKey key)
    {
        lock (_lock)
        {
            Volatile.Write(ref _releases, _releases.Remove(key));
            MoveAway(key.Below(_folder.Releases));
            MoveAway(Replaced(key));
        }
        Changed?.Invoke();
    }

    /// <summary>Deletes the replaced tree of a version, which has no guest now.</summary>
    public void DropReplaced(ReleaseKey key)
    {
        lock (_lock)
            MoveAway(Replaced(key));
    }

    /// <summary>Deletes uploads that nobody has gone on with for a week. One that goes on later begins anew.</summary>
    private static void RemoveAbandoned(string uploads)
    {
        // By the system's clock, which has set the folders' times.
        DateTime oldest = DateTime.UtcNow - UploadLifetime;
        foreach (string application in Directory.GetDirectories(uploads).Where(folder => Path.GetFileName(folder)[0] != '.'))
        {
            foreach (string upload in Directory.GetDirectories(application))
            {
                if (Directory.GetDirectories(upload).Append(upload).All(folder => Directory.GetLastWriteTimeUtc(folder) < oldest))
                    Directory.Delete(upload, recursive: true);
            }
        }
    }

    private string Replaced(ReleaseKey key) => key.Below(Path.Combine(_folder.Uploads, ".replaced"));

    private void MoveAway(string target) => Delete(MoveAside(target));

    private string? MoveAside(string target)
    {
        if (!Directory.Exists(target))
            return null;
        string trash = Path.Combine(_folder.Uploads, TrashPrefix + Guid.NewGuid().ToString("N"));
        DurableRename.Folder(target, trash);
        return trash;
    }

    private static void Delete(string? trash)
    {
        if (trash is not null)
            FolderTree.Delete(trash);
    }

    private static ImmutableDictionary<ReleaseKey, Release> Scan(string root, ILogger log)
    {
        ImmutableDictionary<ReleaseKey, Release>.Builder releases = ImmutableDictionary.CreateBuilder<ReleaseKey, Release>();
        foreach (string application in Directory.EnumerateDirectories(root))
        {
            foreach (string folder in Directory.EnumerateDirectories(application))
            {
                try
                {
                    var signed = SignedManifest.Read(folder);
                    var release = new Release(ReleaseManifestReader.Read(signed.Manifest), folder, signed.Digest);
                    if (release.Key.Below(root) == folder)
                        releases.Add(release.Key, release);
                    else
                        ReleaseLog.Misplaced(log, folder, release.Key.ToString());
                }
                catch (Exception e) when (e is IOException or ReleaseFormatException or UnauthorizedAccessException)
                {
                    ReleaseLog.Unreadable(log, folder, e);
                }
            }
        }
        return releases.ToImmutable();
    }
}
