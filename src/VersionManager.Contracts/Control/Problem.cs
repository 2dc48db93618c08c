namespace VersionManager.Contracts.Control;

/// <summary>Every kind of refusal of the control API; the cmdlets' error ids begin with these names.</summary>
public enum ProblemCode
{
    /// <summary>A defect in the daemon; its log has the details.</summary>
    InternalError,

    /// <summary>The request is malformed.</summary>
    InvalidRequest,

    /// <summary>No such path, method or object.</summary>
    NotFound,

    /// <summary><c>release.json</c> is malformed; the detail names the field.</summary>
    InvalidRelease,

    /// <summary>A file does not have the manifest's SHA-256, size or mode; or the manifest is not the one that was
    /// signed.</summary>
    ReleaseTampered,

    /// <summary>The release has no signature, and the node runs only releases of publishers that it trusts.</summary>
    ReleaseUnsigned,

    /// <summary>The node does not trust the key that signed the release: not for this application, not any more, or not at
    /// all.</summary>
    ReleaseUntrusted,

    /// <summary>The node has no such release.</summary>
    ReleaseNotFound,

    /// <summary>The node already has another release of the same application and version.</summary>
    ReleaseConflict,

    /// <summary>The release has expired.</summary>
    ReleaseExpired,

    /// <summary>No such version on the node.</summary>
    VersionNotFound,

    /// <summary>The version runs already.</summary>
    VersionAlreadyRunning,

    /// <summary>The version was marked obsolete.</summary>
    VersionObsolete,

    /// <summary>The version was rolled back, and has not been published again.</summary>
    VersionWithdrawn,

    /// <summary>The version is still needed, for example as the last running one of its application.</summary>
    VersionInUse,

    /// <summary>No older version of the application runs that a rollback could go back to.</summary>
    NoOlderVersion,

    /// <summary>An upgrade to the version is under way already.</summary>
    UpgradeInProgress,

    /// <summary>No such guest.</summary>
    GuestNotFound,

    /// <summary>The guest did not boot, or its application did not start.</summary>
    GuestFailed,

    /// <summary>Another application owns the port, or a program of the host itself.</summary>
    PortTaken,

    /// <summary>A guest asks for a port that it was not given, or the host's firewall drops a port's clients.</summary>
    PortNotAllowed,

    /// <summary>No such managed port.</summary>
    PortNotFound,

    /// <summary>A tool that the daemon needs is not on the node.</summary>
    ToolMissing,

    /// <summary>The other node cannot be reached or does not have the release.</summary>
    PeerUnreachable,

    /// <summary>The release has no hook for this.</summary>
    HookMissing,

    /// <summary>A hook failed.</summary>
    HookFailed,

    /// <summary>A migration of the application is under way already.</summary>
    MigrationInProgress,

    /// <summary>The version's migration failed permanently, or was cancelled.</summary>
    MigrationFailed,

    /// <summary>The node's disk is full.</summary>
    DiskFull,

    /// <summary>The operation exceeded its deadline.</summary>
    DeadlineExceeded,

    /// <summary>No node that has the release has a free sync slot; they are asked again shortly.</summary>
    SourceBusy,

    /// <summary>The node cannot run guests of that isolation: its processor or its tools do not allow it.</summary>
    IsolationUnsupported,

    /// <summary>Rules or routes that the node needs were removed by another program, and could not be put back.</summary>
    NetworkDamaged,

    /// <summary>A cutover of the application is running, or waits for its decision.</summary>
    CutoverInProgress,

    /// <summary>A member is unreachable or not ready, so the cutover did not start.</summary>
    CutoverBlocked,

    /// <summary>The cutover was aborted, and the source version is still active.</summary>
    CutoverAborted,

    /// <summary>Clients of this application move only by cutover.</summary>
    CutoverRequired,

    /// <summary>The data cannot be copied, and the request does not accept its loss.</summary>
    DataLossNotAccepted,

    /// <summary>A rollout is open and does not allow the request, or the node has missed its settings.</summary>
    RolloutInProgress,

    /// <summary>The node requires an operator's signature, and the request has none.</summary>
    RecordUnsigned,

    /// <summary>The signature is by a key that the node does not trust, or was made for something else.</summary>
    RecordUntrusted,

    /// <summary>The etcd coordinator is unreachable, has no quorum, or is unusable.</summary>
    CoordinatorUnavailable,

    /// <summary>The application has another shadow on the node.</summary>
    ShadowInUse,

    /// <summary>The application has no such shadow on the node.</summary>
    ShadowNotFound,

    /// <summary>The shadow was stopped before it was ready, or while it was in use.</summary>
    ShadowInterrupted,

    /// <summary>The application has another trace on the node.</summary>
    TraceInUse,

    /// <summary>The application has no such trace on the node.</summary>
    TraceNotFound,

    /// <summary>The write journal has gaps, and the request does not accept them.</summary>
    JournalIncomplete,

    /// <summary>Another repair of the application is running on the node.</summary>
    RepairInProgress,

    /// <summary>A version cannot be imported, restarted or exported now, or the host's service failed.</summary>
    HandoverBlocked,

    /// <summary>No copy follows or waits, or its hook reports no comparison.</summary>
    ComparisonUnavailable,
}

/// <summary>Why a request was refused (RFC 9457, <c>application/problem+json</c>).</summary>
/// <param name="Code">The kind.</param>
/// <param name="Title">What happened, in one sentence.</param>
/// <param name="Detail">What to do about it; null where the title says it all.</param>
/// <param name="Status">The HTTP status.</param>
public sealed record Problem(ProblemCode Code, string Title, string? Detail, int Status);
