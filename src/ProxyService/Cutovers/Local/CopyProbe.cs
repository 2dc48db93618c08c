using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Asks the follow hook about one waiting cutover's copy. Broken replication could fill the source's disk.</summary>
internal sealed class CopyProbe(
    ReleaseKey newer,
    Cutover cutover,
    CutoverHooks hooks,
    FollowHook follow,
    CutoverEvidence evidence,
    TimeProvider clock,
    ILogger log
)
{
    // Long enough that a busy server does not waste a copy that took hours.
    private const int FailureMinutes = 5;
    private long? _failingSince;

    /// <summary>Runs the hook once, and returns what to show; null if the release has no such hook.</summary>
    /// <exception cref="RefusalException">The hook reports that the copy is not ready, or has failed for too long.</exception>
    public async Task<CommandProgress?> RunAsync(CancellationToken cancellation)
    {
        if (!hooks.Has(newer, "follow"))
            return null;
        FollowRun? run;
        try
        {
            run = await follow.TryProbeAsync(hooks.ProbeOf(newer, cutover), cancellation);
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            run = FollowOutput.Failure(error.Message);
        }
        evidence.Add(newer.Application, cutover.Id, run?.Verification);
        if (run is not null && WhyUnusable(run) is { } reason)
            throw new RefusalException(ProblemCode.HookFailed, reason);
        if (run is { IsReported: false })
            return Tolerate(run.Report.Message);
        _failingSince = null;
        return new CommandProgress(null, run is null ? "Comparing all data" : run.Report.Message, run?.Report.LagBytes);
    }

    /// <summary>Why a run of the hook aborts a waiting cutover; null if it does not.</summary>
    public static string? WhyUnusable(FollowRun run) =>
        run switch
        {
            { Verification.Differences: [_, ..] names, Report.Message: { } message }
                when names.All(message.Contains) && message.StartsWith("The copy differs", StringComparison.Ordinal) => message,
            { Verification.Differences: [_, ..] names } =>
                $"The copy differs from its source in {string.Join(", ", names)}. {run.Report.Message}".TrimEnd(),
            { IsReported: true, Report.Ready: false } => $"The copy is no longer usable. {run.Report.Message}".TrimEnd(),
            _ => null,
        };

    private CommandProgress Tolerate(string? failure)
    {
        string message = $"The follow hook of {newer} cannot check the copy: {failure}";
        if (_failingSince is null)
            TrafficLog.Problem(log, newer.Application, message);
        _failingSince ??= clock.GetTimestamp();
        return clock.GetElapsedTime(_failingSince.Value).TotalMinutes < FailureMinutes
            ? new CommandProgress(null, message, null)
            : throw new RefusalException(
                ProblemCode.HookFailed,
                $"The follow hook of {newer} has failed for {FailureMinutes} minutes: {failure}"
            );
    }
}
