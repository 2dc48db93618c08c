using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Publishing;

/// <summary>What one host has of an application.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="IsTarget">Whether the command gives it the release.</param>
/// <param name="Folders">The application's state folders and grants.</param>
/// <param name="Versions">The application's versions.</param>
internal sealed record HostFolders(
    string Name,
    bool IsTarget,
    IReadOnlyList<FolderInfo> Folders,
    IReadOnlyList<AppVersionInfo> Versions
)
{
    public bool IsNew => !Versions.Any(known => known.HasServed || known.State == AppVersionState.Running);

    public bool Runs => Versions.Any(known => known.State == AppVersionState.Running);

    /// <summary>The shared folder that has a path of the guest; null for none.</summary>
    public FolderInfo? SharedAt(string path) =>
        Folders
            .Where(folder => folder is { Kind: FolderKind.Shared, GuestPath: { } outer } && ReleaseRules.Covers(outer, path))
            .MaxBy(folder => folder.GuestPath!.Length);

    public override string ToString() => Name;
}

/// <summary>Finds the folders in which clients would not find their files once a release starts. It is pure.</summary>
/// <param name="release">The release.</param>
/// <param name="named">A deployment file's host path for each guest path; null without a file.</param>
/// <param name="hosts">The hosts that get the release, and the others that have the application.</param>
internal sealed class FolderCheck(
    ReleaseManifest release,
    IReadOnlyDictionary<string, string>? named,
    IReadOnlyList<HostFolders> hosts
)
{
    public static readonly Rule FolderPerHost = Rule.Warning(
        Harm.WrongResult,
        "Each of {nodes} would have its own {path}, so clients would find a file only on the host that wrote it.",
        "Use one host, or mount a network file system on each and name it in the deployment file's Folders or with Set-AppFolder."
    );

    public static readonly Rule FolderMissing = Rule.Warning(
        Harm.Loss,
        "{nodes} would start without the folder {path}, which {other} has in {hostPath}. Files there would be missing, and "
            + "new ones would not be kept.",
        "Name it in the deployment file's Folders, or grant it with Set-AppFolder."
    );

    public static readonly Rule FolderDropped = Rule.Warning(
        Harm.Loss,
        "{version} would not have the files in {path} on {nodes}.",
        "Make the release with -SharedState, and that path in -State."
    );

    /// <summary>The hosts that serve the application afterwards.</summary>
    public HostFolders[] Serving { get; } = [.. hosts.Where(host => host.IsTarget || host.Runs)];

    /// <summary>The guest paths that all hosts must share, and that one of them is about to get. Those that they already have
    /// were accepted then.</summary>
    public IEnumerable<string> AddedPaths =>
        SitePaths(release, named).Where(path => Serving.Length > 1 && Serving.Any(host => Gets(host, path)));

    /// <summary>The folders of a site whose clients may reach any host. A distributed program has data for each node.</summary>
    public static IEnumerable<string> SitePaths(ReleaseManifest release, IReadOnlyDictionary<string, string>? named)
    {
        IEnumerable<string> shared = release.Shared ?? [];
        if (release is not { Strategy: ReleaseStrategy.Single, Gateway: not null, Clustered: false })
            return shared;
        // The migrate hook of any other release takes care of its state.
        bool hasVolumes = release.Root is not null || release.Hooks.Migrate is null;
        return shared.Union(hasVolumes ? release.State : []).Union(named?.Keys ?? []);
    }

    /// <summary>Where the operator has placed a guest path; null if the daemon keeps it on the host's own disk.</summary>
    public string? PlaceOf(HostFolders host, string path)
    {
        string? outer = named?.Keys.Where(key => ReleaseRules.Covers(key, path)).MaxBy(key => key.Length);
        if (outer is not null)
            return named![outer];
        return host.SharedAt(path) is { IsGranted: true } granted ? granted.HostPath : null;
    }

    /// <param name="common">Those of <see cref="AddedPaths"/> that are one folder on all hosts.</param>
    public IEnumerable<Finding> Findings(IEnumerable<string> common) =>
        [.. AddedPaths.Except(common).Select(path => FolderPerHost.Of(NodeNames.Of(Serving), path)), .. Missing(), .. Dropped()];

    private bool Starts(HostFolders host) =>
        host.IsTarget && !host.Versions.Any(known => known.Version == release.Version && known.State == AppVersionState.Running);

    private bool Gets(HostFolders host, string path)
    {
        if (!host.IsTarget)
            return false;
        FolderInfo? present = host.SharedAt(path);
        if (named?.GetValueOrDefault(path) is { } wanted && present?.HostPath != wanted && present?.NamedPath != wanted)
            return true;
        return Starts(host) && (host.IsNew || (present is null && !host.Folders.Any(folder => folder.GuestPath == path)));
    }

    private IEnumerable<Finding> Missing() =>
        from other in hosts
        from folder in other.Folders
        where other.Runs && folder is { Kind: FolderKind.Shared, IsGranted: true, GuestPath: not null }
        group (other, folder) by folder.GuestPath! into same
        let lacking = hosts.Where(host => host is { IsTarget: true, IsNew: true } && PlaceOf(host, same.Key) is null).ToArray()
        where lacking.Length > 0
        select FolderMissing.Of(NodeNames.Of(lacking), same.Key, same.First().other.Name, same.First().folder.HostPath);

    // A deployment's planner has its own check, which also knows the file's folders.
    private IEnumerable<Finding> Dropped() =>
        from host in hosts
        where named is null && Starts(host) && host.Versions.Any(known => known.IsDefault && known.Version < release.Version)
        from folder in host.Folders
        where folder is { Kind: FolderKind.Shared, HasFiles: true, IsActive: true, IsGranted: false }
        where release.Shared?.Contains(folder.GuestPath) != true
        group host by folder.GuestPath into nodes
        select FolderDropped.Of($"{release.Application} {release.Version}", nodes.Key, NodeNames.Of(nodes));
}
