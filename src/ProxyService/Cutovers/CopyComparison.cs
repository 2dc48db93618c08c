using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>Has the follow hook compare all data of a following or waiting copy, when an operator asks.</summary>
internal sealed class CopyComparison(
    OwnAddress self,
    VersionTable versions,
    ReleaseStore store,
    Followers followers,
    FollowLoop loop,
    FollowHook follow,
    CutoverHooks hooks,
    CutoverEvidence evidence,
    StatusBoard board,
    MigrationOptions migrations
)
{
    /// <summary>Returns when the hook has ended. A difference is no error. Cancellation kills the hook.</summary>
    /// <param name="application">The application.</param>
    /// <param name="version">The version that the copy must be; null for any.</param>
    /// <param name="cancellation">Cancels the comparison.</param>
    /// <exception cref="RefusalException">There is no such copy, the hook compared nothing, or it was interrupted.</exception>
    public async Task<VerificationInfo> RunAsync(string application, Version? version, CancellationToken cancellation)
    {
        PendingCutover? pending = versions.View.TrafficOf(application).Pending;
        if (pending is not null && WaitingOf(application, versions.View) is null)
            throw Interrupted(application);
        (Version newer, Version copy) =
            pending is { Cutover: var waiting } ? (waiting.Newer, waiting.To)
            : followers.OfActive(application) is { } record ? (record.Version, record.Predecessor)
            : throw new RefusalException(
                ProblemCode.ComparisonUnavailable,
                $"No copy of '{application}' follows or waits.",
                "That needs a release with a follow hook, and either Switch-AppVersion -CopyOnly or a running older version."
            );
        var key = new ReleaseKey(application, newer);
        if (version is not null && version != copy)
            throw new RefusalException(
                ProblemCode.ComparisonUnavailable,
                $"The copy of '{application}' is {copy}, not {version}."
            );
        if (!followers.HasHook(key))
            throw new RefusalException(
                ProblemCode.ComparisonUnavailable,
                $"{key} has no follow hook that could compare its data."
            );
        if (board.Of(application).Rebuild is not null)
            throw new RefusalException(
                ProblemCode.ComparisonUnavailable,
                $"{application} {copy} is being rebuilt.",
                "Get-AppTraffic shows the progress."
            );
        if (!versions.View.Running.Contains(key))
            throw new RefusalException(ProblemCode.ComparisonUnavailable, $"{key} is not running.", "Get-VmLog shows why.");
        try
        {
            Show(application, new CommandProgress(null, $"Comparing {copy} with its source"));
            FollowRun? run = pending is null
                ? await loop.RunOnceAsync(key, Comparing, cancellation)
                : await CompareWaitingAsync(key, pending.Cutover, cancellation);
            return ResultOf(key, run ?? throw Interrupted(application));
        }
        finally
        {
            Show(application, null);
        }
    }

    private static VerificationInfo ResultOf(ReleaseKey key, FollowRun run) =>
        run switch
        {
            { Verification: { } record } when run.IsReported || record.Differences.Count > 0 => record,
            { IsReported: false } => throw new RefusalException(
                ProblemCode.HookFailed,
                $"The follow hook of {key} did not finish the comparison: {run.Report.Message}"
            ),
            _ => throw new RefusalException(
                ProblemCode.ComparisonUnavailable,
                $"The follow hook of {key} reported no comparison.",
                run.Report.Ready ? "It must print a verification report if VM_COMPARE is set." : run.Report.Message
            ),
        };

    private static RefusalException Interrupted(string application) =>
        new(
            ProblemCode.CutoverInProgress,
            $"A cutover, stop or restart of '{application}' takes precedence over the comparison.",
            "Compare again when Get-AppTraffic shows that it has finished."
        );

    private static Cutover? WaitingOf(string application, VersionView view) =>
        view.TrafficOf(application).Pending is { IsWaiting: true, Cutover: { CopyOnly: true } cutover } ? cutover : null;

    private async Task<FollowRun?> CompareWaitingAsync(ReleaseKey key, Cutover cutover, CancellationToken cancellation)
    {
        FollowRun? run = null;
        await versions.RunWhileAsync(
            IsWaiting,
            async token => run = await follow.CompareWaitingAsync(Comparing(hooks.ProbeOf(key, cutover)), token),
            cancellation
        );
        if (run is null || !IsWaiting(versions.View))
            return null;
        evidence.Add(key.Application, cutover.Id, run.Verification);
        if (CopyProbe.WhyUnusable(run) is { } reason)
            versions.Apply(key.Application, new TrafficEvent.GaveUp(cutover.Id, $"{self.Value}: {reason}"));
        return run;

        bool IsWaiting(VersionView view) => WaitingOf(key.Application, view)?.Id == cutover.Id;
    }

    private Hook Comparing(Hook hook) =>
        hook with
        {
            Timeout = migrations.DeadlineOf(store.Find(hook.Release)?.Manifest),
            Variables = new Dictionary<string, string>(hook.Variables) { ["VM_COMPARE"] = "1" },
            Progress = said => Show(hook.Release.Application, said),
        };

    private void Show(string application, CommandProgress? said) =>
        board.Update(application, status => status with { Comparison = said });
}
