using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;

namespace VersionManager.ProxyService.Folders;

/// <summary>Lists where each version's data is, and the other grants.</summary>
internal sealed class FolderReport(DataFolder data, GrantStore store, SocketLinks sockets, ReleaseStore releases)
{
    /// <summary>The folders of all applications. It reads the length of every file in their state.</summary>
    public IReadOnlyList<FolderInfo> All() =>
        [
            .. VersionStorage
                .FindAll(data.Guests)
                .Where(version => ShadowName.ApplicationOf(version.Key.Application) == version.Key.Application)
                .SelectMany(version => version.Storage.Folders.Select(state => Describe(version.Key, version.Storage, state)))
                .Concat(
                    store.All.Select(grant => new FolderInfo(grant.Application, grant.Kind, grant.HostPath, IsGranted: true)
                    {
                        GuestPath = grant.Kind == FolderKind.Disk ? null : grant.GuestPath,
                        ReadOnly = grant.ReadOnly,
                        Problem = HostFolders.FindProblem(grant) ?? sockets.ProblemOf(grant),
                    })
                )
                .OrderBy(folder => folder.Application, StringComparer.Ordinal)
                .ThenBy(folder => folder.Kind)
                .ThenBy(folder => folder.Version),
        ];

    private FolderInfo Describe(ReleaseKey key, VersionStorage storage, StateFolder state)
    {
        string? problem = HostFolders.FindProblem(storage, state);
        return new FolderInfo(key.Application, FolderKind.State, state.Path, state.IsOperators)
        {
            Version = key.Version,
            GuestPath = releases.Find(key)?.Manifest.State.ElementAtOrDefault(state.Index),
            Bytes = problem is null ? DataFolder.BytesIn(state.Path) : null,
            Problem = problem,
        };
    }
}
