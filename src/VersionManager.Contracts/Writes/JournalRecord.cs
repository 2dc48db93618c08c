using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Contracts.Writes;

/// <summary>A line of the write journal, which gateways write and the daemon reads. It has one of the four contents.</summary>
/// <param name="Time">When it happened.</param>
/// <param name="Versions">The versions that it is about.</param>
public sealed record JournalRecord(DateTimeOffset Time, IReadOnlyList<Version> Versions)
{
    /// <summary>The start of the journal's file names.</summary>
    public const string FileName = "journal";

    /// <summary>The extension of the file that a gateway keeps locked while it journals.</summary>
    public const string SessionExtension = "session";

    /// <summary>The extension of the empty file by which a gateway says that it cannot write.</summary>
    public const string FailureExtension = "failing";

    /// <summary>One more than that of the line before.</summary>
    public long Number { get; init; }

    /// <summary>A write.</summary>
    public JournalWrite? Write { get; init; }

    /// <summary>A gap of each version.</summary>
    public JournalGap? Gap { get; init; }

    /// <summary>A gateway process that from now on may have unrecorded writes of exactly these versions.</summary>
    public string? Session { get; init; }

    /// <summary>The summary of all earlier lines. Each file starts with one, so that older files can be deleted.</summary>
    public JournalCheckpoint? Checkpoint { get; init; }
}

/// <summary>A stored write; see <see cref="WriteInfo"/>.</summary>
public sealed record JournalWrite(
    string Id,
    string Method,
    string Target,
    IReadOnlyList<VersionWrite> Outcomes,
    Version? RespondedBy,
    JournalMessage Request,
    JournalMessage Response
);

/// <summary>The stored form of a <see cref="JournalSummary"/>.</summary>
public sealed record JournalCheckpoint(IReadOnlyList<VersionHistory> Versions, IReadOnlyList<JournalSession> Sessions);

/// <summary>What the journal has seen of a version.</summary>
/// <param name="Version">The version.</param>
/// <param name="Writes">Its writes, as the gap that their eviction would leave; null for none.</param>
/// <param name="Gaps">Its gaps, at most one of each kind.</param>
public sealed record VersionHistory(Version Version, JournalGap? Writes, IReadOnlyList<JournalGap> Gaps);

/// <summary>A gateway process that has not closed the journal, and the versions to which it sends writes.</summary>
public sealed record JournalSession(string Id, IReadOnlyList<Version> Versions);

/// <summary>The JSON serialization of the write journal.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    Converters = [typeof(VersionJsonConverter)],
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(JournalRecord))]
public sealed partial class JournalJson : JsonSerializerContext;
