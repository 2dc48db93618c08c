using System.Text.Json.Serialization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;

namespace VersionManager.ProxyService.ShadowRecords;

/// <summary>A shadow as the daemon stores it.</summary>
/// <param name="Info">The shadow as the control API shows it.</param>
/// <param name="Members">The sorted addresses of the nodes that prepare it together.</param>
/// <param name="UsesCutover">Whether its state is copied by the hooks of a cutover.</param>
internal sealed record ShadowRecord(ShadowInfo Info, IReadOnlyList<string> Members, bool UsesCutover)
{
    /// <summary>The last phase that it may begin.</summary>
    public ShadowPhase Allowed { get; init; }

    /// <summary>Whether the release came to the node for a shadow, and so leaves with it.</summary>
    public bool OwnsRelease { get; init; }

    /// <summary>Whether a hook may have set up something in the source, such as a replication slot.</summary>
    public bool NeedsCleanup { get; init; }

    /// <summary>Whether the cleanup is given up after its next failure.</summary>
    public bool MayAbandonCleanup { get; init; }

    /// <summary>Whether the record stays as a failure when the shadow has been removed.</summary>
    public bool KeepsFailure { get; init; }

    /// <inheritdoc cref="ShadowRequest.Accept"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Accept { get; init; }

    /// <summary>What the gateway does for it; null for nothing.</summary>
    public MirrorStage? Mirror { get; init; }

    [JsonIgnore]
    public ReleaseKey Key => new(Info.Application, Info.Version);

    [JsonIgnore]
    public ReleaseKey Guest => ShadowName.Of(Key);

    [JsonIgnore]
    public ReleaseKey Source => new(Info.Application, Info.From);

    [JsonIgnore]
    public bool IsPreparing => Info.State is ShadowState.Preparing or ShadowState.Waiting;

    /// <summary>Whether it is being prepared or runs.</summary>
    [JsonIgnore]
    public bool IsLive => IsPreparing || Info.State == ShadowState.Running;

    /// <summary>Whether its guest may reach the source at the predecessor address.</summary>
    [JsonIgnore]
    public bool ReachesSource => NeedsCleanup || (IsPreparing && Info.Phase is > ShadowPhase.Start and < ShadowPhase.Ready);

    /// <summary>Whether it ends unless an operator's command renews its lease.</summary>
    [JsonIgnore]
    public bool NeedsLease =>
        Info.IsTemporary ? Info.State != ShadowState.Removing : IsPreparing && Allowed < ShadowPhase.Cleanup;

    public ShadowRecord With(Func<ShadowInfo, ShadowInfo> change) => this with { Info = change(Info) };
}
