using VersionManager.Contracts.Control;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Cutovers;

/// <summary>The operator's choices for a cutover; see <see cref="SwitchRequest"/>.</summary>
internal sealed record CutoverOptions(
    TimeSpan? MaxPause,
    bool AcceptDataLoss,
    bool SkipMigration,
    IReadOnlyList<NodeReference> Exclude,
    IReadOnlyList<NodeReference> Include
)
{
    /// <summary>Signs the plans.</summary>
    public RecordSigner Signer { get; init; } = RecordSigner.None;

    /// <summary>Whether the cutover waits after its pre-copy.</summary>
    public bool CopyOnly { get; init; }

    /// <summary>The id of a check's warning that the caller deals with itself; null to show all.</summary>
    public string? OmittedFinding { get; init; }

    /// <summary>The request for a node that switches by itself.</summary>
    public SwitchRequest RequestFor(Version target) =>
        new(target, (long?)MaxPause?.TotalMilliseconds, AcceptDataLoss, SkipMigration) { CopyOnly = CopyOnly };
}
