using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Folders;

/// <summary>Grants the folders in a release's <c>shared</c> for which the operator has named no place.</summary>
internal sealed class SharedState(
    DataFolder data,
    GrantStore grants,
    ReleaseStore releases,
    VersionTable versions,
    IGuestHost guests
) : IHostedService
{
    private const UnixFileMode Private = (UnixFileMode)0b111_000_000;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        guests.Booting += Provide;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // After a crash, the next boot completes the work.
    private void Provide(ReleaseManifest release)
    {
        foreach (string path in release.Shared ?? [])
        {
            lock (VersionStorage.Moving)
            {
                GrantedPath[] own = [.. grants.All.Where(grant => grant.Application == release.Application)];
                if (own.Any(grant => grant.Kind == FolderKind.Shared && ReleaseRules.Covers(grant.GuestPath, path)))
                    continue;
                GrantedPath? disk = own.FirstOrDefault(grant => grant.Kind == FolderKind.Disk);
                GrantedPath added = TakeOver(release.Application, path) ?? Plan(release.Application, path, disk);
                grants.Change(all => all.Append(added));
            }
        }
    }

    // The rename leaves the older version's mount as it is, so both versions write to one folder from the start.
    private GrantedPath? TakeOver(string application, string path)
    {
        Version? active = versions.View.TrafficOf(application).Active;
        if (
            releases
                .All.Values.Where(known => known.Key.Application == application && known.HasServed)
                .MaxBy(known => (known.Key.Version == active, known.Key.Version))
            is not { } owner
        )
            return null;
        VersionStorage storage = data.StorageOf(owner.Key);
        storage.FinishMoves();
        int index = owner.Manifest.State.ToList().IndexOf(path);
        if (index < 0 || storage.Find(index) is not { } state)
            return null;
        Require(HostFolders.FindProblem(storage, state));
        string target = PlaceOf(application, path, state.IsLinked ? Path.GetDirectoryName(storage.Disk) : null);
        if (!state.IsOperators)
            storage.Move(state, target);
        string place = storage.Location(index);
        return new(application, FolderKind.Shared, place, path, ReadOnly: false, storage.IsMount(index))
        {
            IsAutomatic = place == target,
        };
    }

    private GrantedPath Plan(string application, string path, GrantedPath? disk)
    {
        Require(disk is null ? null : HostFolders.FindProblem(disk));
        string place = PlaceOf(application, path, disk is null ? null : VersionStorage.FolderOn(disk.HostPath, application));
        return new(application, FolderKind.Shared, place, path, ReadOnly: false, IsMount: false)
        {
            IsAutomatic = true,
            IsPending = true,
        };
    }

    // The parent is closed to the host's users, because a guest may leave a set-user-id program in the folder.
    private string PlaceOf(string application, string path, string? folderOnDisk)
    {
        string root = Path.Combine(folderOnDisk ?? RootedPath.Resolve("/", data.Root), "shared");
        Directory.CreateDirectory(root, Private);
        string name = path[1..].Replace("%", "%25").Replace("_", "%5F").Replace('/', '_');
        return Path.Combine(root, folderOnDisk is null ? application : "", name);
    }

    private static void Require(string? problem)
    {
        if (problem is not null)
            throw new RefusalException(ProblemCode.GuestFailed, problem);
    }
}
