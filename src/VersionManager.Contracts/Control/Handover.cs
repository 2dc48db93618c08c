using VersionManager.Contracts.Rollouts;

namespace VersionManager.Contracts.Control;

/// <summary>Between which processes a handover moves a version's data and clients.</summary>
public enum HandoverKind
{
    /// <summary>From a service of the host to a guest.</summary>
    Import,

    /// <summary>From a guest to a new one.</summary>
    Restart,

    /// <summary>From a guest to a service of the host.</summary>
    Export,
}

/// <summary>How far a handover has come.</summary>
public enum HandoverStatus
{
    /// <summary>It is under way.</summary>
    Running,

    /// <summary>It has failed, and the previous process is being started again.</summary>
    Reverting,

    /// <summary>The next process serves the clients.</summary>
    Succeeded,

    /// <summary>It has failed, and has been reverted.</summary>
    Failed,
}

/// <summary>Asks for a handover, or for its plan.</summary>
/// <param name="Kind">The direction.</param>
/// <param name="Version">The version. Null for the active one, or while a script has yet to discover it.</param>
/// <param name="Script">The text of a recipe's <c>host.sh</c>, which runs as root on the host; null for none.</param>
/// <param name="Plan">The host's service. To start a handover that has a script, the plan that the node returned.</param>
/// <param name="Port">The TCP port by which a script finds the service to import, if the plan names no unit.</param>
/// <param name="TimeoutSeconds">How long the next process may take to become healthy; null for the release's limit.</param>
/// <param name="ObserveSeconds">How long a restarted version must stay healthy.</param>
public sealed record HandoverRequest(
    HandoverKind Kind,
    Version? Version = null,
    string? Script = null,
    HostPlan? Plan = null,
    int? Port = null,
    int? TimeoutSeconds = null,
    int ObserveSeconds = 0
)
{
    /// <summary>How long a restart waits for the gateway's requests in flight; null for 300.</summary>
    public int? DrainSeconds { get; init; }

    /// <summary>The limits for a restarted version's requests, against those before the restart; null for none.</summary>
    public GatePolicy? Gates { get; init; }

    /// <summary>How long those gates may wait for their sample after the observation; null for 0.</summary>
    public int? SampleTimeoutSeconds { get; init; }

    /// <summary>The same as <c>FirewallBypass</c> in <c>accept</c>.</summary>
    public bool? AcceptsFirewallBypass { get; init; }

    /// <summary>The ids of the harmful findings that the operator accepts, or kinds of harm; null for none.</summary>
    public IReadOnlyList<string>? Accept { get; init; }

    /// <summary>Those of an import's ports at which the release's gateway listens. Their clients are not forwarded.</summary>
    public IReadOnlyList<string>? GatewayPorts { get; init; }
}

/// <summary>The last handover of an application on a node.</summary>
/// <param name="Id">Tells it from earlier and later ones.</param>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version.</param>
/// <param name="Kind">The direction.</param>
/// <param name="State">How far it has come.</param>
/// <param name="Step">The step that runs, or that ran last.</param>
/// <param name="Attempt">How often that step has been tried. Only reverting and finishing are repeated.</param>
/// <param name="PauseMilliseconds">How long clients waited; null if they did not, or the daemon restarted meanwhile.</param>
/// <param name="Reason">Why it failed; null if it did not.</param>
/// <param name="Obstacle">Why the last attempt to revert or finish failed; null if it did not.</param>
/// <param name="Warnings">What the operator should know besides; null for nothing.</param>
public sealed record HandoverInfo(
    string Id,
    string Application,
    Version Version,
    HandoverKind Kind,
    HandoverStatus State,
    string? Step = null,
    int Attempt = 1,
    double? PauseMilliseconds = null,
    string? Reason = null,
    string? Obstacle = null,
    IReadOnlyList<string>? Warnings = null
)
{
    /// <summary>The gateway requests that were still in flight at a restart's drain limit; null without a gateway.</summary>
    public int? CutRequests { get; init; }
}
