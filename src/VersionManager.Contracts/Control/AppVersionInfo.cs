using System.Text.Json.Serialization;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Signing;

namespace VersionManager.Contracts.Control;

/// <summary>A version's state on a node.</summary>
public enum AppVersionState
{
    /// <summary>The release is on the node and verified; no guest runs it.</summary>
    Available,

    /// <summary>An upgrade to the version is under way.</summary>
    Upgrading,

    /// <summary>The guest has passed its startup checks, and the node announces the version in its headers.</summary>
    Running,

    /// <summary>A stop is under way.</summary>
    Stopping,

    /// <summary>The upgrade or the guest failed; <see cref="AppVersionInfo.Reason"/> says why.</summary>
    Failed,

    /// <summary>Never to be installed or announced again (paper, section 4.5).</summary>
    Obsolete,

    /// <summary>Rolled back: not to be installed or announced until it is published again.</summary>
    Withdrawn,
}

/// <summary>A version of an application on a node: <c>GET /v1/versions</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version.</param>
/// <param name="State">The version's state.</param>
/// <param name="IsDefault">Whether messages without a header go to this version.</param>
/// <param name="IsMaximal">Whether it is the highest version that the node runs.</param>
/// <param name="Predecessor">The predecessor that the release names.</param>
/// <param name="Isolation">The isolation that the release asks for.</param>
/// <param name="ReleaseBytes">The size of the release's files, shared ones included.</param>
/// <param name="Since">Since when the version has been in <paramref name="State"/>.</param>
/// <param name="Reason">Why it failed or is unhealthy, why it is obsolete or withdrawn, or why it still runs after a failed
/// stop; null otherwise.</param>
/// <param name="Divergences">
/// The number of writes that some versions have and others do not; null where the application has no gateway.
/// </param>
/// <param name="MigratingTo">During a stop: the version that the state is migrated to before this one ends; null
/// otherwise.</param>
/// <param name="IsCurrent">Whether the version has the writes that clients sent to older ones. Without it, the version gets
/// messages without a header only where no other can.</param>
/// <param name="Role">Whether the version gets clients; null if it is not meant to run, or the daemon does not say.</param>
public record AppVersionInfo(
    string Application,
    Version Version,
    AppVersionState State,
    bool IsDefault,
    bool IsMaximal,
    Version? Predecessor,
    Isolation? Isolation,
    long ReleaseBytes,
    DateTimeOffset Since,
    string? Reason,
    long? Divergences = null,
    Version? MigratingTo = null,
    bool IsCurrent = false,
    TrafficRole? Role = null
)
{
    /// <summary>The release's label; null if it has none.</summary>
    public string? Label { get; init; }

    /// <summary>The reference and digest of the image that was pulled from a registry; null if none was.</summary>
    public string? Image { get; init; }

    /// <summary>Whether a running version works; null for others.</summary>
    public HealthState? Health { get; init; }

    /// <summary>The names of the settings that were set or removed since its application started; null for none.</summary>
    public IReadOnlyList<string>? PendingSettings { get; init; }

    /// <summary>The guest paths of the shared folders that were granted since its guest started; null for none.</summary>
    public IReadOnlyList<string>? PendingFolders { get; init; }

    /// <summary>Whether the release has run on the node, so that no other release of this version can replace it.</summary>
    public bool HasServed { get; init; }

    /// <summary>The host paths of the version's state folders; null if it has none yet.</summary>
    public IReadOnlyList<string>? StatePath { get; init; }

    /// <summary>Whether a rollback by cutover goes here: of the older versions that run, it was active last. Null without the
    /// cutover strategy.</summary>
    public bool? IsRollbackTarget { get; init; }

    /// <summary>Whether a rollback may start it again after a stop: it has had clients, and would not serve stale data.</summary>
    public bool IsRestartable { get; init; }

    /// <summary>Whether its release has a worker or a deactivate hook, so that its jobs stop when it is not active.</summary>
    public bool StopsJobs { get; init; }

    /// <summary>Whether the gateway has acknowledged writes that it could not send to this version.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasMissedWrites { get; init; }

    /// <summary>Whether its log is on the node.</summary>
    public bool HasLog { get; init; }

    /// <summary>What may be lost although the version runs, such as files outside its state folders; null for nothing.</summary>
    public string? Warning { get; init; }

    /// <summary>The gateway requests that were still in flight when it was stopped. Null unless the running daemon stopped
    /// it.</summary>
    public int? CutRequests { get; init; }

    /// <summary>The WebSockets, event streams and connections of direct clients that the stop closed; null likewise.</summary>
    public int? CutConnections { get; init; }
}

/// <summary>Tells a node that a version exists: <c>POST /v1/upgrades</c>, as a version header would.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version to upgrade to.</param>
/// <param name="Source">The address of the node to fetch the release from; null when the release is here already.</param>
public sealed record SyncVersionRequest(string Application, Version Version, string? Source);

/// <summary>Stops a version: <c>POST /v1/versions/{application}/{version}/stop</c>.</summary>
/// <param name="DrainSeconds">How long open flows may last, 0 to 3600; 0 stops at once.</param>
/// <param name="Obsolete">
/// Whether the version is retired permanently. The tombstone spreads to every node and stops the version there. Without
/// it the version is stopped on this node only, and may be started again.
/// </param>
/// <param name="RemoveState">Whether the state folders are deleted too; with <paramref name="Obsolete"/>, on every node.</param>
/// <param name="Force">Stops it even when no other version of the application runs here.</param>
/// <param name="Reason">Why the version is obsolete, for people to read on every node; null for no reason.</param>
/// <param name="SkipMigration">
/// Whether the version is stopped at once. Otherwise, if it is to be obsolete and a newer running version has a migrate hook, its
/// state is migrated to that version once more before it ends. If that fails, the version goes on and is not marked.
/// </param>
public sealed record StopVersionRequest(
    int DrainSeconds,
    bool Obsolete,
    bool RemoveState,
    bool Force,
    string? Reason = null,
    bool SkipMigration = false
)
{
    /// <summary>The limit of <see cref="FinishRequests"/>.</summary>
    public const int RequestSeconds = 300;

    /// <summary>Whether gateway requests, except for streams, get up to 300 s even if the drain is shorter.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool FinishRequests { get; init; }

    /// <summary>The operator's signature of the tombstone; null for none.</summary>
    public TombstoneSignature? Signature { get; init; }
}

/// <summary>The response to <c>GET /v1/versions/{application}/{version}/generation</c>.</summary>
/// <param name="Generation">How often the version was withdrawn and republished; 0 if it is obsolete.</param>
public sealed record VersionGeneration(int Generation);
