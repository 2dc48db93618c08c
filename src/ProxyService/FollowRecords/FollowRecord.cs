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
    /// <summary>Says that the predecessor differs, has stalled or has stopped following; null otherwise.</summary>
    [JsonIgnore]
    public string? Warning =>
        Problem is { } problem ? $"{Application} {Predecessor} {problem}. {Report?.Message}".TrimEnd() : null;

    private string? Problem =>
        this switch
        {
            { Verification.Differences: [_, ..] names } => $"differs from {Version} in {string.Join(", ", names)}",
            { Report.Stalled: true } => $"has stalled, and no longer gets the writes of {Version}",
            { WasReady: true, Report.Ready: false, IsVerifying: false } =>
                $"no longer follows {Version}, so a rollback will copy everything",
            _ => null,
        };

    /// <summary>The record after another run. A difference stands until a later comparison finds none.</summary>
    public FollowRecord With(FollowRun run, DateTimeOffset now)
    {
        VerificationInfo? verification = run.Verification ?? Verification;
        FollowReport report = run.Report with { Ready = run.Report.Ready && verification is not { Differences.Count: > 0 } };
        bool isVerifying = run is { IsReported: true, Report: { Ready: false, Stalled: false }, Verification.Differences: [] };
        return this with
        {
            Report = report,
            WasReady = WasReady || report.Ready || (isVerifying && verification!.Coverage > 0),
            LastLag = report is { Ready: true } or { LagBytes: not null } ? new(Predecessor, report.LagBytes, now) : LastLag,
            Verification = verification,
            IsVerifying = isVerifying,
        };
    }
}

/// <summary>The last line of a follow hook.</summary>
/// <param name="Ready">Whether a rollback needs no full copy.</param>
/// <param name="LagBytes">How far the predecessor is behind; null if unknown.</param>
/// <param name="Message">The hook's message, or why it failed.</param>
/// <param name="Stalled">Whether the replication cannot go on without an operator.</param>
internal sealed record FollowReport(
    [property: JsonRequired] bool Ready,
    long? LagBytes = null,
    string? Message = null,
    bool Stalled = false
);

/// <summary>The result of one run of a follow hook.</summary>
/// <param name="Report">Its report.</param>
/// <param name="IsReported">Whether the hook gave that report. Otherwise it describes the hook's failure.</param>
/// <param name="Verification">What this run has compared; null for nothing.</param>
internal sealed record FollowRun(FollowReport Report, bool IsReported, VerificationInfo? Verification = null);

/// <summary>The content of <c>state/follow.json</c>.</summary>
internal sealed record FollowState(int Format, IReadOnlyList<FollowRecord> Versions) : IVersionedState;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(FollowState))]
internal sealed partial class FollowJson : JsonSerializerContext;
