using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Cutovers.Peers;

/// <summary>What a node tells another member about a rollout.</summary>
/// <param name="Digest">The SHA-256 of its record; null if it has none.</param>
/// <param name="Record">The record, if the other side has a different one.</param>
/// <param name="HasRelease">Whether the record's release can be fetched from this node.</param>
internal sealed record RolloutSummary(string? Digest = null, RolloutEnvelope? Record = null, bool HasRelease = false)
{
    /// <summary>The version that a deployment file has given settings on this node; null for none.</summary>
    public Version? Deployed { get; init; }

    /// <summary>The names of those settings.</summary>
    public IReadOnlyList<string>? Settings { get; init; }
}

/// <summary>Applies a peer's summary, and returns this node's.</summary>
internal delegate Task<RolloutSummary> RolloutResponder(string application, RolloutSummary peer, CancellationToken cancellation);
