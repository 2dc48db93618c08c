namespace VersionManager.Contracts.Writes;

/// <summary>Repairs a version's writes for a limited time: <c>POST /v1/writes/{application}/{version}/repairs</c>.</summary>
/// <param name="Ids">The writes to repair; null for all.</param>
/// <param name="HookVersion">The version in whose guest the hook runs; null for the active one.</param>
/// <param name="Command">Runs instead of that version's repair hook.</param>
/// <param name="TimeoutSeconds">How long one run of the hook may take, 1 to 3600.</param>
/// <param name="AcceptGap">Whether to repair although the journal has gaps.</param>
public sealed record RepairRequest(
    IReadOnlyList<string>? Ids = null,
    Version? HookVersion = null,
    IReadOnlyList<string>? Command = null,
    int TimeoutSeconds = 60,
    bool AcceptGap = false
);

/// <summary>The result of a <see cref="RepairRequest"/>.</summary>
/// <param name="HookVersion">The version that ran the hook.</param>
/// <param name="Repaired">The writes that this request repaired.</param>
/// <param name="AlreadyRepaired">The selected writes that were repaired before.</param>
/// <param name="Remaining">The selected writes that are left. Repeat the request for them.</param>
/// <param name="Gaps">The journal's gaps.</param>
/// <param name="Failure">Why the next write could not be repaired; null if nothing failed.</param>
public sealed record RepairResult(
    Version HookVersion,
    int Repaired,
    int AlreadyRepaired,
    int Remaining,
    IReadOnlyList<JournalGap> Gaps,
    string? Failure
);
