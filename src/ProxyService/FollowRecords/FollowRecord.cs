using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Traffic;
using VersionManager.Storage;

namespace VersionManager.ProxyService.FollowRecords;

/// <summary>What a version's follow hook has reported.</summary>
/// <param name="Application">The application.</param>
/// <param name="Version">The version that has the hook.</param>
/// <param name="Predecessor">The version that follows it.</param>
/// <param name="Generation">The traffic record's generation. The next committed cutover makes the reports obsolete.</param>
/// <param name="Report">The last report; null before the first.</param>
/// <param name="WasReady">Whether any report of this generation was ready, or had verified some data.</param>
/// <param name="LastLag">The last report that was ready or had a lag.</param>
/// <param name="Verification">The last comparison; null before the first.</param>
/// <param name="IsVerifying">Whether the last report is not ready only because the comparison is incomplete.</param>
internal sealed record FollowRecord(
    string Application,
    Version Version,
    Version Predecessor,
    long Generation,
    FollowReport? Report = null,
    bool WasReady = false,
    FollowLag? LastLag = null,
    VerificationInfo? Verification = null,
    bool IsVerifying = false
)
{
    /// <summary>Set while the predecessor does not get the writes. A hook that fails, as with a dead server, leaves it.</summary>
    public FollowInterruption? Interruption { get; init; }

    /// <summary>Why the last rebuild has not ended the interruption; null if there was none.</summary>
    public string? RebuildFailure { get; init; }

    /// <summary>When the last report that was ready arrived; null if none has.</summary>
    public DateTimeOffset? ReadyAt { get; init; }

    /// <summary>Says that the predecessor differs, has stalled or has stopped following; null otherwise.</summary>
    [JsonIgnore]
    public string? Diagnosis =>
        Problem is { } problem
            ? $"{Application} {Predecessor} {problem}. {Interruption?.Reason ?? Report?.Message}".TrimEnd()
            : null;

    /// <summary>The diagnosis, with its remedy if the hook offers one, and the hook's own warning.</summary>
    [JsonIgnore]
    public string? Warning => $"{DiagnosisWithRemedy} {Report?.Warning}".Trim() is [_, ..] text ? text : null;

    private string? DiagnosisWithRemedy =>
        Interruption is not { NeedsRebuild: true }
            ? Diagnosis
            : Diagnosis
                + (RebuildFailure is null ? "" : $" The last rebuild failed: {RebuildFailure}")
                + $" To let it follow again, run: Get-VmNode | Sync-AppVersion {Application} {Predecessor} -Data";

    private string? Problem =>
        this switch
        {
            { Verification.Differences: [_, ..] names } => $"differs from {Version} in {string.Join(", ", names)}",
            { Report.Stalled: true } => $"has stalled, and no longer gets the writes of {Version}",
            { Interruption.NeedsRebuild: true } => $"no longer follows {Version}, so a rollback will copy everything",
            { WasReady: true, Report.Ready: false, IsVerifying: false } =>
                $"no longer follows {Version}, so a rollback may wait or copy everything",
            _ => null,
        };

    /// <summary>The record after another run. A difference stands until a later comparison finds none.</summary>
    public FollowRecord With(FollowRun run, DateTimeOffset now)
    {
        bool isReplaced = Interruption is { NeedsRebuild: true } && run is { IsReported: true, IsInterrupted: false };
        VerificationInfo? verification = run.Verification ?? (isReplaced ? null : Verification);
        FollowReport report = run.Report with { Ready = run.Report.Ready && verification is not { Differences.Count: > 0 } };
        FollowInterruption? interruption = InterruptionAfter(run, now);
        bool isFollowing = report is { Ready: true } or { LagBytes: not null } || run.IsVerifying;
        var lag = new FollowLag(Predecessor, report.LagBytes, now) { Status = report.LagBytes is null ? report.Message : null };
        return this with
        {
            Report = report,
            ReadyAt = report.Ready ? now : ReadyAt,
            WasReady = WasReady || report.Ready || (run.IsVerifying && verification!.Coverage > 0),
            LastLag = isFollowing ? lag : LastLag,
            Verification = verification,
            IsVerifying = run.IsVerifying,
            Interruption = interruption,
            RebuildFailure = interruption is null ? null : RebuildFailure,
        };
    }

    private FollowInterruption? InterruptionAfter(FollowRun run, DateTimeOffset now)
    {
        if (!run.IsReported)
            return Interruption;
        if (!run.IsInterrupted)
            return null;
        (string? reason, bool needsRebuild) = (run.Report.Message, run.Report.NeedsRebuild);
        return Interruption is null
            ? new(Predecessor, LastLag, now, reason, needsRebuild)
            : Interruption with
            {
                Reason = reason,
                NeedsRebuild = needsRebuild,
            };
    }
}

/// <summary>The last line of a follow hook.</summary>
/// <param name="Ready">Whether a rollback needs no full copy.</param>
/// <param name="LagBytes">How far the predecessor is behind; null if unknown.</param>
/// <param name="Message">The hook's message, or why it failed.</param>
/// <param name="Stalled">Whether the replication cannot go on without an operator.</param>
/// <param name="NeedsRebuild">Whether it has ended, and the hook can rebuild the predecessor.</param>
/// <param name="Warning">What threatens the replication or a quick rollback, although writes may still arrive.</param>
internal sealed record FollowReport(
    [property: JsonRequired] bool Ready,
    long? LagBytes = null,
    string? Message = null,
    bool Stalled = false,
    bool NeedsRebuild = false,
    string? Warning = null
);

/// <summary>The result of one run of a follow hook.</summary>
/// <param name="Report">Its report.</param>
/// <param name="IsReported">Whether the hook gave that report. Otherwise it describes the hook's failure.</param>
/// <param name="Verification">What this run has compared; null for nothing.</param>
internal sealed record FollowRun(FollowReport Report, bool IsReported, VerificationInfo? Verification = null)
{
    /// <summary>Whether the report is not ready only because the comparison is incomplete.</summary>
    public bool IsVerifying =>
        this is { IsReported: true, Report: { Ready: false, Stalled: false, NeedsRebuild: false }, Verification.Differences: [] };

    /// <summary>Whether the report says that writes do not arrive. A predecessor that is catching up has a lag.</summary>
    public bool IsInterrupted =>
        !IsVerifying && Report is { Ready: false } and ({ LagBytes: null } or { Stalled: true } or { NeedsRebuild: true });
}

/// <summary>The content of <c>state/follow.json</c>.</summary>
internal sealed record FollowState(int Format, IReadOnlyList<FollowRecord> Versions) : IVersionedState;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(FollowState))]
internal sealed partial class FollowJson : JsonSerializerContext;
