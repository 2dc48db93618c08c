namespace VersionManager.Contracts.Comparisons;

/// <summary>What one gateway has found by mirroring requests to a shadow: <c>GET /v1/comparisons/{application}</c>.</summary>
/// <param name="ShadowId">The shadow's id.</param>
/// <param name="Version">The shadow's version.</param>
/// <param name="Since">When this comparison started.</param>
/// <param name="Differences">The differences, grouped by route and field, most frequent first.</param>
/// <param name="Noise">The fields that were treated as noise.</param>
public sealed record ComparisonInfo(
    string ShadowId,
    Version Version,
    DateTimeOffset Since,
    IReadOnlyList<ResponseDifference> Differences,
    IReadOnlyList<NoisyField> Noise
)
{
    /// <summary>The number of requests that were compared.</summary>
    public long Compared { get; init; }

    /// <summary>How many of them differed, apart from noise and ignored fields.</summary>
    public long Differing { get; init; }

    /// <summary>The number of requests that were not mirrored, or could not be compared.</summary>
    public long Skipped { get; init; }

    /// <summary>How many of the skipped requests differed, but possibly not by the shadow's fault.</summary>
    public long Inconclusive { get; init; }

    /// <summary>The number of requests that are still being mirrored or compared.</summary>
    public long Pending { get; init; }

    /// <summary>The number of writes since the shadow's start that it may not have applied. Any makes it out of sync.</summary>
    public long DroppedWrites { get; init; }

    /// <summary>Why the shadow is out of sync; null if it is not known to be.</summary>
    public string? OutOfSync { get; init; }

    /// <summary>The number of writes during the copy of the state, which that copy may or may not have.</summary>
    public long WritesDuringCopy { get; init; }

    /// <summary>Whether each version generates its own ids for a write, although the application has no strategy.</summary>
    public bool IdsWouldDiverge { get; init; }

    /// <summary>The latencies of the compared requests in the active version.</summary>
    public Health.LatencyHistogram? ActiveLatency { get; init; }

    /// <summary>The latencies of the same requests in the shadow.</summary>
    public Health.LatencyHistogram? ShadowLatency { get; init; }
}

/// <summary>The requests of one route that differed in one field.</summary>
/// <param name="Route">The method and path, with placeholders for ids: <c>GET /orders/{id}</c>.</param>
/// <param name="Field"><c>status</c>, <c>header:NAME</c>, <c>body</c>, <c>body:PLACE</c> in a page, <c>response</c> if the
/// shadow gave none, or a JSON path such as <c>$.items[*].tax</c>.</param>
/// <param name="Count">The number of requests.</param>
/// <param name="Examples">A few of them, shortened and without credentials.</param>
public sealed record ResponseDifference(string Route, string Field, long Count, IReadOnlyList<DifferenceExample> Examples);

/// <summary>One request whose responses differed.</summary>
/// <param name="Request">The method and target.</param>
/// <param name="Active">The field's value in the active version; null if it was absent.</param>
/// <param name="Shadow">Its value in the shadow; null if it was absent.</param>
public sealed record DifferenceExample(string Request, string? Active, string? Shadow);

/// <summary>A field whose differences do not count.</summary>
/// <param name="Route">The route, as in <see cref="ResponseDifference"/>.</param>
/// <param name="Field">The field, likewise.</param>
/// <param name="Reason">Why it is noise, in a few words.</param>
public sealed record NoisyField(string Route, string Field, string Reason)
{
    /// <summary>The reason when an ASP.NET Core shadow replaces a cookie that the active version accepts.</summary>
    public const string UnreadableCookie = "antiforgery cookie that the shadow cannot read";
}
