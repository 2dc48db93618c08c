using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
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

    /// <summary>Chooses the warnings that the operator gets.</summary>
    public Func<string, bool> ShowsWarning { get; init; } = _ => true;

    /// <summary>The request for a node that switches by itself.</summary>
    public SwitchRequest RequestFor(Version target, Consent consent) =>
        new(target, (long?)MaxPause?.TotalMilliseconds, AcceptDataLoss, SkipMigration)
        {
            CopyOnly = CopyOnly,
            Accept = consent.NamesOrNull,
        };
}
