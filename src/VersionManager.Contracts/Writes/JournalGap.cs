namespace VersionManager.Contracts.Writes;

/// <summary>Why the journal may lack something that a version did.</summary>
public enum GapKind
{
    /// <summary>The journal was off while the version had clients.</summary>
    Off,

    /// <summary>The size limit removed writes.</summary>
    Evicted,

    /// <summary>Writes have a truncated or omitted body.</summary>
    IncompleteBody,

    /// <summary>Writes reached the version, and no response came back.</summary>
    UnknownOutcome,

    /// <summary>The disk was full, failed or was too slow.</summary>
    NotWritten,

    /// <summary>The gateway was killed, or the node lost power.</summary>
    Interrupted,

    /// <summary>A journal file is damaged or missing.</summary>
    Damaged,

    /// <summary>The version still gets writes, or has some in flight.</summary>
    Unfinished,

    /// <summary>The record of finished repairs was damaged.</summary>
    ProgressLost,
}

/// <summary>All gaps of one kind in a version's journal.</summary>
/// <param name="Kind">The cause.</param>
/// <param name="Count">How many writes are affected; null if that is unknown.</param>
/// <param name="From">The start of the first gap; null if that is unknown.</param>
/// <param name="Until">The end of the last gap; null if that is unknown.</param>
public sealed record JournalGap(GapKind Kind, long? Count = null, DateTimeOffset? From = null, DateTimeOffset? Until = null)
{
    /// <summary>The gap as a sentence.</summary>
    public string Describe() =>
        Kind switch
        {
            GapKind.Off when Until is null => "The journal has no record that this version had clients",
            GapKind.Off => "The journal was off while the version had clients",
            GapKind.Evicted => $"The size limit removed {Writes}",
            GapKind.IncompleteBody => $"A body is truncated or omitted in {Writes}",
            GapKind.UnknownOutcome => $"The outcome of {Writes} is unknown",
            GapKind.NotWritten => $"The disk was full, failed or was too slow, and {Writes} could not be recorded",
            GapKind.Interrupted => "The gateway was killed or lost power, so its last writes may be missing",
            GapKind.Damaged => "A journal file is damaged or missing",
            GapKind.Unfinished => "The version still gets writes, or has some in flight",
            _ => "The record of finished repairs was damaged, so writes may be repaired twice",
        }
        + (
            Until is null ? "."
            : From is null ? $" (until {Until:u})."
            : $" ({From:u} to {Until:u})."
        );

    /// <summary>Combines two gaps of the same kind.</summary>
    public JournalGap Join(JournalGap other) =>
        new(
            Kind,
            Count + other.Count,
            From is null || From < other.From ? From : other.From,
            Until is null || other.Until > Until ? other.Until : Until
        );

    private string Writes => Count == 1 ? "1 write" : $"{(object?)Count ?? "some"} writes";
}
