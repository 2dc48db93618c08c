using System.Text.Json.Serialization;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Contracts.Control;

/// <summary>The response to a gateway's long poll, <c>GET /v1/gateways/{application}?after=SEQUENCE&amp;wait=SECONDS</c>: the
/// versions that it may use. A gateway that asks <c>after</c> a sequence uses that sequence's routes.</summary>
/// <param name="Sequence">Asking <c>after</c> it returns when something has changed.</param>
/// <param name="Versions">The running versions whose releases have a gateway section, newest first.</param>
/// <param name="Returning">Versions that have clients' writes, whose guests exited and are being started again: a write waits for
/// them a while. Null for none.</param>
public sealed record GatewayRoutes(long Sequence, IReadOnlyList<GatewayRoute> Versions, IReadOnlyList<Version>? Returning = null)
{
    /// <summary>Whether clients move only by cutover. All versions but one are draining, and writes are sent once.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsExclusive { get; init; }

    /// <summary>Whether the <c>single</c> strategy applies. All versions but one are draining, and no request is replayed.
    /// Requests in flight at a draining version run to their end.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSingle { get; init; }

    /// <summary>The version that only selected clients get; null for none. With <see cref="IsSingle"/> it is listed as draining,
    /// so that a gateway which ignores this field sends it nothing. Otherwise it gets all writes, and the rule selects
    /// reads.</summary>
    public CanaryRoute? Canary { get; init; }

    /// <summary>The version that has all clients, but that an open rollout may still withdraw; null for none. A write waits
    /// until another version can take it too.</summary>
    public Version? Provisional { get; init; }

    /// <summary>The version that gets copies of requests, and responds to no client; null for none. It is not among
    /// <see cref="Versions"/>.</summary>
    public ShadowRoute? Shadow { get; init; }

    /// <summary>The size limit of the write journal; null while it is off.</summary>
    public long? JournalBytes { get; init; }

    /// <summary>Null unless reads are served by majority.</summary>
    public VotingSettings? Voting { get; init; }

    /// <summary>Whether requests must wait, because no version of an exclusive application accepts clients.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPaused { get; init; }

    /// <summary>How long requests in flight may take before the gateway must cut them off; null for no limit.</summary>
    public long? FenceMilliseconds { get; init; }
}

/// <summary>One running version, as a gateway reaches it.</summary>
/// <param name="Version">The version.</param>
/// <param name="Address">The guest's private address.</param>
/// <param name="Draining">Whether the version finishes its requests and gets no new ones.</param>
/// <param name="Gateway">The release's gateway section.</param>
/// <param name="Predecessor">The version before it, whose interface its translator accepts; null for none.</param>
/// <param name="Behind">Whether the version may lack writes that other nodes have acknowledged: reads ask every other version
/// first.</param>
public sealed record GatewayRoute(
    Version Version,
    string Address,
    bool Draining,
    GatewayManifest Gateway,
    Version? Predecessor = null,
    bool Behind = false
);

/// <summary>A shadow, as a gateway reaches it.</summary>
/// <param name="Id">Changes when the shadow starts again from a new copy of the state.</param>
/// <param name="Route">Its address and gateway section.</param>
/// <param name="Stage">What the gateway does with requests.</param>
/// <param name="ReadsOnly">Whether writes must not be sent to it.</param>
public sealed record ShadowRoute(string Id, GatewayRoute Route, MirrorStage Stage, bool ReadsOnly);

/// <summary>What a gateway does for a shadow.</summary>
public enum MirrorStage
{
    /// <summary>It sends nothing, and counts the writes that the running copy of the state may miss.</summary>
    Count,

    /// <summary>It sends writes, and ignores the responses.</summary>
    Write,

    /// <summary>It sends reads and writes, and compares the responses.</summary>
    Compare,
}
