using System.Text.Json.Serialization;
using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>What a node has measured in the current step: <c>GET /v1/rollouts/{application}/sample</c>.</summary>
/// <param name="Id">The rollout.</param>
/// <param name="Step">The step.</param>
/// <param name="Stage">The node's stage.</param>
/// <param name="ExpectsRequests">Whether a gateway sends requests to the new version in that stage.</param>
/// <param name="New">The new version; null until it has started.</param>
/// <param name="Old">The version that was active before; null if there is none.</param>
/// <param name="Failure">Why the node has taken its clients off the new version; null if it has not.</param>
/// <param name="HasSameHook">Whether both health hooks have the same command line, so that their durations compare.</param>
/// <param name="WriteExcess">The share of writes among the new version's requests, as a multiple of the old version's. It
/// exceeds 1 where the gateway sends the new version all writes, but only some reads.</param>
public sealed record RolloutSample(
    string Id,
    int Step,
    MemberStage Stage,
    bool ExpectsRequests,
    VersionSample? New,
    VersionSample? Old,
    string? Failure = null,
    bool HasSameHook = false,
    double WriteExcess = 1
)
{
    /// <summary>The responses to the node's own requests; null if it sends none.</summary>
    public IReadOnlyList<PageSample>? Pages { get; init; }

    /// <summary>Whether the first of those responses are still to come.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsPages { get; init; }
}

/// <summary>The measurements of one version on one node.</summary>
/// <param name="Version">The version.</param>
/// <param name="Health">Its state now.</param>
/// <param name="Reason">The output of its health hook if the last run failed, or why it is down.</param>
/// <param name="Restarts">Its crashes during the rollout.</param>
/// <param name="UptimeSeconds">How long the daemon has seen it run.</param>
/// <param name="Requests">Requests through the gateway, without successful health checks and requests for bad URLs.</param>
/// <param name="Probes">Runs of the health hook; null without a hook.</param>
public sealed record VersionSample(
    Version Version,
    HealthState Health,
    string? Reason,
    int Restarts,
    double UptimeSeconds,
    Observations Requests,
    Observations? Probes
)
{
    /// <summary>Its responses by route; null without a gateway that counts them.</summary>
    public RouteSample? Routes { get; init; }

    /// <summary>Its memory; null if that is unknown.</summary>
    public MemorySample? Memory { get; init; }
}

/// <summary>The requests or probes of a version.</summary>
/// <param name="Current">Those of the current step.</param>
/// <param name="Recent">The latest of them, which show whether a slowdown has ended.</param>
/// <param name="Earlier">The last ones before the step.</param>
/// <param name="Waiting">The ages of those that have no response yet.</param>
/// <param name="Seconds">The time since the first of the step.</param>
public sealed record Observations(
    RequestStatistics Current,
    RequestStatistics Recent,
    RequestStatistics Earlier,
    LatencyHistogram Waiting,
    double Seconds
);

/// <summary>The responses of a version by route.</summary>
/// <param name="Current">Those since the new version's first request in the rollout.</param>
/// <param name="Recent">The old version's since a minute or two before the rollout; the new one's in this step.</param>
/// <param name="Total">The old version's since the gateway started; empty for the new one.</param>
/// <param name="ClientRequests">How many of the current step count towards the minimum sample.</param>
/// <param name="Seconds">The time since the new version's first response in the rollout.</param>
public sealed record RouteSample(
    IReadOnlyList<RouteCount> Current,
    IReadOnlyList<RouteCount> Recent,
    IReadOnlyList<RouteCount> Total,
    long ClientRequests,
    double Seconds = 0
);

/// <summary>The memory of a version's processes in bytes, without page cache and shared memory.</summary>
/// <param name="Bytes">Now.</param>
/// <param name="Lowest">The least in the last <see cref="Seconds"/>.</param>
/// <param name="Peak">The most during the rollout.</param>
public sealed record MemorySample(long Bytes, long Lowest, long Peak)
{
    /// <summary>The period of <see cref="Lowest"/>.</summary>
    public const double Seconds = 5;
}
