using VersionManager.Contracts.Control;

namespace VersionManager.Contracts.Writes;

/// <summary>A journalled write of one version. A repair hook gets it on standard input.</summary>
/// <param name="Id">Identifies the write across all nodes.</param>
/// <param name="Sequence">Its position in the node's journal.</param>
/// <param name="Time">When it was acknowledged.</param>
/// <param name="Version">The version that was asked for.</param>
/// <param name="Outcome">Committed or Unknown, at that version.</param>
/// <param name="Status">That version's HTTP status; null if it sent none.</param>
/// <param name="Versions">All versions that have, or may have, the write.</param>
/// <param name="RespondedBy">The version whose response the client got; null for none.</param>
/// <param name="Method">The HTTP method.</param>
/// <param name="Target">The path and query.</param>
/// <param name="Request">The client's request.</param>
/// <param name="Response">The response that the client got.</param>
/// <param name="Repaired">Whether a repair of it has succeeded.</param>
public sealed record WriteInfo(
    string Id,
    long Sequence,
    DateTimeOffset Time,
    Version Version,
    WriteOutcome Outcome,
    int? Status,
    IReadOnlyList<Version> Versions,
    Version? RespondedBy,
    string Method,
    string Target,
    JournalMessage Request,
    JournalMessage Response,
    bool Repaired
);

/// <summary>A request or response, without credentials.</summary>
/// <param name="Headers">The headers, with names in lower case.</param>
/// <param name="Body">The body as text; null if it was omitted.</param>
/// <param name="BodyState">How much of the body is there.</param>
public sealed record JournalMessage(IReadOnlyDictionary<string, string> Headers, string? Body, BodyState BodyState);

/// <summary>How much of a body the journal has.</summary>
public enum BodyState
{
    /// <summary>All of it, except credentials.</summary>
    Complete,

    /// <summary>Only its start.</summary>
    Truncated,

    /// <summary>Nothing: it was not seen, is not text, or may hold credentials that cannot be removed.</summary>
    Omitted,
}

/// <summary>A page of <c>GET /v1/writes/{application}/{version}</c>.</summary>
/// <param name="Items">The writes, oldest first.</param>
/// <param name="Next">The <c>after</c> of the next page; null on the last one.</param>
public sealed record WritePage(IReadOnlyList<WriteInfo> Items, long? Next);
