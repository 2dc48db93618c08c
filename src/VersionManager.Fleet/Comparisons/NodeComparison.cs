using VersionManager.Contracts.Comparisons;

namespace VersionManager.Fleet.Comparisons;

/// <summary>One node's part in a comparison.</summary>
/// <param name="Node">The node's name.</param>
internal sealed record NodeComparison(string Node)
{
    private long DifferingInSync { get; init; }

    /// <summary>Its gateway's latest counts; null before the first.</summary>
    public ComparisonInfo? Info { get; private init; }

    /// <summary>Why it has left the comparison, as a message that names the node; null if it has not.</summary>
    public string? Failure { get; init; }

    /// <summary>Whether its shadow gets no writes.</summary>
    public bool ReadsOnly { get; init; }

    /// <summary>Why its shadow's state cannot be trusted; null if it can.</summary>
    public string? OutOfSync =>
        Failure
        ?? Info switch
        {
            { OutOfSync: { } reason } => $"{Node}: the shadow is out of sync. {reason.TrimEnd('.')}.",
            { DroppedWrites: > 0 } => $"{Node}: the shadow is out of sync. It has missed {Info.DroppedWrites} writes.",
            _ => null,
        };

    /// <summary>The differing requests that missed writes cannot explain: earlier ones, or those without a response.</summary>
    public long Unexplained =>
        Info is null
            ? 0
            : Math.Min(
                Info.Differing,
                Math.Max(DifferingInSync, Info.Differences.Where(found => found.Field == "response").Sum(found => found.Count))
            );

    public NodeComparison With(ComparisonInfo latest) =>
        this with
        {
            Info = latest,
            DifferingInSync = latest is { OutOfSync: null, DroppedWrites: 0 } ? latest.Differing : DifferingInSync,
        };
}
