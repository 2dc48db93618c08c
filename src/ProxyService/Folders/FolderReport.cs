using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Folders;

/// <summary>Lists where each version's data is, and the other grants.</summary>
internal sealed class FolderReport(
    DataFolder data,
    GrantStore store,
    SocketLinks sockets,
    ReleaseStore releases,
    VersionTable versions
)
{
    /// <summary>The folders of all applications, for which it reads the length of every file in their state, or those of one
    /// application without their sizes.</summary>
    public IReadOnlyList<FolderInfo> All(string? application = null) =>
        [
            .. VersionStorage
                .FindAll(data.Guests)
                .Where(version => ShadowName.ApplicationOf(version.Key.Application) == version.Key.Application)
                .Where(version => application is null || version.Key.Application == application)
                .SelectMany(version =>
                    version.Storage.Folders.Select(state =>
                        Describe(version.Key, version.Storage, state, isMeasured: application is null)
                    )
                )
                .Concat(
                    store
                        .All.Where(grant => application is null || grant.Application == application)
                        .Select(grant => new FolderInfo(grant.Application, grant.Kind, grant.HostPath, !grant.IsAutomatic)
                        {
                            GuestPath = grant.Kind == FolderKind.Disk ? null : grant.GuestPath,
                            ReadOnly = grant.ReadOnly,
                            NamedPath = grant.NamedPath,
                            HasFiles = grant.Kind == FolderKind.Shared && HasEntries(grant.HostPath),
                            IsActive = ActiveOf(grant.Application)?.Manifest.Shared?.Contains(grant.GuestPath) == true,
                            Problem = HostFolders.FindProblem(grant) ?? sockets.ProblemOf(grant),
                        })
                )
                .OrderBy(folder => folder.Application, StringComparer.Ordinal)
                .ThenBy(folder => folder.Kind)
                .ThenBy(folder => folder.Version),
        ];

    private FolderInfo Describe(ReleaseKey key, VersionStorage storage, StateFolder state, bool isMeasured)
    {
        string? problem = HostFolders.FindProblem(storage, state);
        return new FolderInfo(key.Application, FolderKind.State, state.Path, state.IsOperators)
        {
            Version = key.Version,
            GuestPath = releases.Find(key)?.Manifest.State.ElementAtOrDefault(state.Index),
            Bytes = isMeasured && problem is null ? DataFolder.BytesIn(state.Path) : null,
            HasFiles = HasEntries(state.Path),
            IsActive = ActiveOf(key.Application)?.Key == key,
            Problem = problem,
        };
    }

    private Release? ActiveOf(string application) =>
        versions.View.TrafficOf(application).Active is { } active ? releases.Find(new(application, active)) : null;

    private static bool HasEntries(string folder) =>
        Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any();
}
