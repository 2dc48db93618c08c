namespace VersionManager.Contracts.Releases;

/// <summary>What follows from several fields of a release.</summary>
public static class ReleaseTraits
{
    /// <summary>Whether each version has its own copy of the data, on disk or in memory.</summary>
    public static bool OwnsData(this ReleaseManifest release) =>
        release is { State.Count: > 0 } or ({ Strategy: null } and ({ Hooks.Migrate: not null } or { Gateway: not null }));

    /// <summary>Whether it asks its gateway to send each write to every version.</summary>
    public static bool FansOut(this ReleaseManifest release) => release is { Strategy: null, Gateway: not null };

    /// <summary>A guest's path relative to the release's tree; null if it is not inside the tree.</summary>
    public static string? PathInTree(this ReleaseManifest release, string path) =>
        path.StartsWith(release.Path + "/", StringComparison.Ordinal) ? path[(release.Path.Length + 1)..] : null;

    /// <summary>Whether a folder can be mounted at a guest's path. The tree is read-only, so it needs the mount point.</summary>
    public static bool CanMount(this ReleaseManifest release, string path) =>
        release.PathInTree(path) is not { } inner
        || TreeIndex.FoldersOf(release).Contains(inner)
        || release.Links.Any(link => ReleaseRules.Covers(link.Path, inner));

    /// <summary>A guest's path, and the tree's folders in it. Outer ones come first.</summary>
    public static IEnumerable<string> FoldersAt(this ReleaseManifest release, string path) =>
        TreeIndex
            .FoldersOf(release)
            .Select(folder => $"{release.Path}/{folder}")
            .Where(folder => ReleaseRules.Covers(path, folder))
            .Union([path])
            .Order(StringComparer.Ordinal);

    /// <summary>Whether a path in the tree is below a scratch folder, where the guest does not see it.</summary>
    public static bool IsInScratch(this ReleaseManifest release, string path) =>
        release.Scratch?.Any(folder => $"{release.Path}/{path}".StartsWith(folder + "/", StringComparison.Ordinal)) == true
        && release.Shared?.Any(folder => ReleaseRules.Covers(folder, $"{release.Path}/{path}")) != true;

    /// <summary>Whether it has neither ports nor a gateway, so that moving clients takes no work from it.</summary>
    public static bool HasNoClients(this ReleaseManifest release) => release is { Ports.Count: 0, Gateway: null };

    /// <summary>Whether it stops its jobs when it loses the active role.</summary>
    public static bool StopsJobs(this ReleaseManifest release) => (release.Worker ?? release.Hooks.Deactivate) is not null;

    /// <summary>Whether the worker is its only program.</summary>
    public static bool IsWorkerOnly(this ReleaseManifest release) => release.Worker?.SequenceEqual(release.Start) == true;

    /// <summary>Whether a rollout runs the migrate hook for all nodes, so that no node runs it by itself.</summary>
    public static bool MigratesOnce(this ReleaseManifest release) => release.Migration?.Start == MigrationStart.Once;

    /// <summary>Whether the release may have <see cref="MigrationStart.Once"/>: all of its data is shared.</summary>
    public static bool CanMigrateOnce(this ReleaseManifest release) =>
        release is { Strategy: ReleaseStrategy.Single, State.Count: 0, Hooks: { Migrate: not null, Verify: null } };
}
