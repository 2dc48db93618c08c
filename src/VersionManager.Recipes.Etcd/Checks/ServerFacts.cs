using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Configuration;

namespace VersionManager.Recipes.Etcd.Checks;

/// <summary>
/// The source's server, the target's free space, and the <see cref="Settings"/> of both as text. The source's peer port is tried
/// only if the target does not state its own.
/// </summary>
internal sealed record ServerFacts(
    string Etcd,
    long Bytes,
    long FreeBytes,
    int Members,
    bool HasAuthentication,
    bool? IsPeerPortOpen,
    string OpenPeerUrl,
    string SourceSettings,
    string TargetSettings
)
{
    public static readonly Rule SimpleTokens = Rule.Refusal(
        "Clients with simple authentication tokens hang after a restore.",
        "Start version {target} with ETCD_AUTH_TOKEN=jwt,... or, if your clients use certificates or log in again after a "
            + "timeout, ETCD_AUTH_TOKEN=simple."
    );
    public static readonly Rule OverQuota = Rule.Refusal(
        "The database has {size} bytes, but version {target} allows {quota}.",
        "Raise ETCD_QUOTA_BACKEND_BYTES."
    );
    public static readonly Rule NoSpaceForCopy = Rule.Refusal(
        "The restore needs {needed} MiB of disk space, but {free} MiB are free."
    );
    public static readonly Rule UnrecordedSettings = Rule.Warning(
        Harm.Access,
        "Version {version} does not record its settings.",
        "Most of its ETCD_ variables cannot be compared, so make sure that the new release has its access rules."
    );
    public static readonly Rule PeerPortOpened = Rule.Refusal(
        "The peer port of version {source} is local, but version {target} opens it to the network.",
        "To accept that, start it with ETCD_LISTEN_PEER_URLS={url}."
    );

    private const long MiB = 1 << 20;

    /// <summary>The releases must have been accepted.</summary>
    public IEnumerable<Finding> Decide(ReleaseFacts releases)
    {
        StartRecord start = releases.Target.Start!;
        return
        [
            Finding.Note($"Copies a snapshot from etcd {Etcd} to {start.Etcd}, with keys, history, leases, users and roles."),
            Finding.Fact(PlanTopic.Pause, $"Clients wait for a restore of {(Bytes + MiB - 1) / MiB} MiB and an election."),
            Finding.Fact(PlanTopic.Clients, "A switch disconnects all clients. Watches can resume at their revisions."),
            Finding.Fact(
                PlanTopic.Rollback,
                $"Version {releases.Source.Version} gets no later writes, so going back needs a full copy."
            ),
            .. DecideRestore(releases.Source, releases.Target, start, releases.IsForward),
            .. SettingsComparison.Decide(releases, Settings.Parse(SourceSettings), Settings.Parse(TargetSettings)),
            .. releases.IsForward ? releases.DecideWayBack(HasAuthentication) : [],
            .. releases.IsForward ? KnownBugs.Warnings(Etcd, start.Etcd, Members, HasAuthentication) : [],
        ];
    }

    private IEnumerable<Finding> DecideRestore(Release source, Release target, StartRecord start, bool isForward)
    {
        // A simple token holds a Raft index. etcd waits for that index before it rejects the token, and a restore resets it.
        if (HasAuthentication && start.Token == "")
            yield return SimpleTokens.Of(target.Version);
        if (start.Quota > 0 && Bytes >= start.Quota)
            yield return OverQuota.Of(Bytes, target.Version, start.Quota);
        // The snapshot, its restored copy, and two preallocated segments of the write-ahead log.
        long needed = (2 * Bytes) + (128 * MiB);
        if (FreeBytes < needed)
            yield return NoSpaceForCopy.Of(needed / MiB, FreeBytes / MiB);
        // Going back restores the older release's rules, whatever they are.
        foreach (Release release in new[] { source, target }.Where(release => isForward && !release.RecordsSettings))
            yield return UnrecordedSettings.Of(release.Version);
        // The peer port may have no authentication.
        if (IsPeerPortOpen == false)
            yield return PeerPortOpened.Of(source.Version, target.Version, OpenPeerUrl);
    }
}
