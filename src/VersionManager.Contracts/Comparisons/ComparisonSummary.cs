namespace VersionManager.Contracts.Comparisons;

/// <summary>Whether a shadow responds like the active version.</summary>
public enum ComparisonVerdict
{
    /// <summary>The comparison cannot tell: the sample is too small, or a shadow was lost or is out of sync.</summary>
    Inconclusive,

    /// <summary>The sample is large enough, and its differences are within the tolerance.</summary>
    Same,

    /// <summary>The differences exceed the tolerance.</summary>
    Different,
}

/// <summary>The result of comparing a version's shadows with the active version, over all their nodes.</summary>
/// <param name="Verdict">Whether they respond alike.</param>
/// <param name="Reason">Why, in sentences. It names routes and fields, but quotes no values.</param>
/// <param name="Nodes">The nodes of the shadows.</param>
/// <param name="Differences">The differences, grouped by route and field, most frequent first.</param>
/// <param name="Noise">The fields whose differences did not count.</param>
public record ComparisonSummary(
    ComparisonVerdict Verdict,
    string Reason,
    IReadOnlyList<string> Nodes,
    IReadOnlyList<ResponseDifference> Differences,
    IReadOnlyList<NoisyField> Noise
)
{
    private const int StoredFields = 25,
        StoredExamples = 2,
        StoredNodes = 100;

    /// <summary>The number of requests that were compared.</summary>
    public long Compared { get; init; }

    /// <summary>How many of them differed, apart from noise and ignored fields.</summary>
    public long Differing { get; init; }

    /// <summary>The number of requests that were not mirrored, or could not be compared.</summary>
    public long Skipped { get; init; }

    /// <summary>How many of the skipped requests differed, but possibly not by the shadow's fault.</summary>
    public long Doubtful { get; init; }

    /// <summary>Whether all shadows still ran at the end, and had got every mirrored write.</summary>
    public bool InSync { get; init; }

    /// <summary>Why they are not in sync; null if they are.</summary>
    public string? OutOfSync { get; init; }

    /// <summary>The number of writes that a shadow may not have applied.</summary>
    public long DroppedWrites { get; init; }

    /// <summary>The number of writes during the copy of the state, which that copy may or may not have.</summary>
    public long WritesDuringCopy { get; init; }

    /// <summary>The latency of the compared requests in the active version; null if there were none.</summary>
    public LatencySummary? ActiveLatency { get; init; }

    /// <summary>The latency of the same requests in the shadows; null if there were none.</summary>
    public LatencySummary? ShadowLatency { get; init; }

    /// <summary>The operator's ignore rules; null for none.</summary>
    public IReadOnlyList<string>? Ignore { get; init; }

    /// <summary>How long the comparison took.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>A copy for the event journal, with the first entries of each list.</summary>
    /// <param name="clean">Shortens or redacts each text.</param>
    public ComparisonSummary Abridge(Func<string, string> clean)
    {
        return new ComparisonSummary(this) with
        {
            Reason = clean(Reason),
            OutOfSync = Clean(OutOfSync),
            Nodes = [.. Nodes.Take(StoredNodes).Select(clean)],
            Ignore = Ignore?.Take(StoredFields).Select(clean).ToArray(),
            Differences = [.. Differences.Take(StoredFields).Select(Difference)],
            Noise =
            [
                .. Noise
                    .Take(StoredFields)
                    .Select(noise => new NoisyField(clean(noise.Route), clean(noise.Field), clean(noise.Reason))),
            ],
        };

        string? Clean(string? text) => text is null ? null : clean(text);

        ResponseDifference Difference(ResponseDifference found) =>
            new(clean(found.Route), clean(found.Field), found.Count, [.. found.Examples.Take(StoredExamples).Select(Example)]);

        DifferenceExample Example(DifferenceExample example) =>
            new(clean(example.Request), Clean(example.Active), Clean(example.Shadow));
    }
}

/// <summary>The latency of some requests, estimated from their histogram.</summary>
/// <param name="P50">The median, in milliseconds.</param>
/// <param name="P99">The 99th percentile, in milliseconds.</param>
public sealed record LatencySummary(double P50, double P99)
{
    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"p50 {P50:0.##} ms, p99 {P99:0.##} ms");
}
