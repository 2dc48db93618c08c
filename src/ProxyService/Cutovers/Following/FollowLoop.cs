using VersionManager.Contracts;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Following;

/// <summary>Decides when a version's follow hook runs, and in which phase (docs/reference/cutover-hooks.md).</summary>
internal sealed partial class FollowLoop(
    VersionTable versions,
    Followers followers,
    FollowTable table,
    FollowHook hook,
    StatusBoard board,
    TimeProvider clock,
    ILogger<FollowLoop> log
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly Backoff Retry = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    private readonly Lock _recording = new();

    /// <summary>Runs until it is cancelled, or the release is deleted.</summary>
    public async Task RunAsync(ReleaseKey key, CancellationToken cancellation)
    {
        Duty? done = null;
        try
        {
            while (followers.HasHook(key))
            {
                Duty? duty = DutyOf(key, versions.View);
                if (duty is null || duty == done)
                {
                    // A version that went down may never report again. An fsync would delay a cutover, though.
                    if (
                        versions.View.TrafficOf(key.Application)
                        is { Pending: null, Handover: null }
                            and not { Last.NeedsCleanup: true }
                    )
                        table.Save();
                    await versions.WaitAsync(view => DutyOf(key, view) != duty || !followers.HasHook(key), cancellation);
                    continue;
                }
                done = await TryFulfilAsync(key, duty, cancellation) ? duty : null;
            }
        }
        finally
        {
            table.Save();
        }
    }

    /// <summary>Runs the phase <c>follow</c> out of turn, and records what it reports.</summary>
    /// <returns>Null if the phase is not due, or stops being due.</returns>
    /// <exception cref="RefusalException">The hook could not be run.</exception>
    public async Task<FollowRun?> RunOnceAsync(ReleaseKey key, Func<Hook, Hook> adapt, CancellationToken cancellation)
    {
        if (DutyOf(key, versions.View) is not { Follows: true } duty)
            return null;
        FollowRun? run = null;
        await versions.RunWhileAsync(
            view => DutyOf(key, view) == duty,
            async token => run = await hook.FollowAsync(key, duty.Predecessor, adapt, token),
            cancellation
        );
        if (DutyOf(key, versions.View) != duty)
            return null;
        // A comparison that fails does not mean that the replication has.
        if (run is { IsReported: true } or { Verification.Differences.Count: > 0 })
            Record(key, duty, run);
        return run;
    }

    /// <summary>Sets <see cref="FollowRecord.RebuildFailure"/>.</summary>
    public void SetRebuildFailure(ReleaseKey key, string? failure)
    {
        lock (_recording)
        {
            if (table.Find(key) is { } record)
                table.Set(record with { RebuildFailure = failure });
        }
    }

    // An error that ended the loop would leave the last report standing until the daemon restarts.
    private async Task<bool> TryFulfilAsync(ReleaseKey key, Duty duty, CancellationToken cancellation)
    {
        try
        {
            table.Remove(other => !followers.HasHook(other));
            table.Set(followers.RecordOf(key, duty.Predecessor, duty.Generation));
            return await versions.RunWhileAsync(
                view => DutyOf(key, view) == duty,
                token => duty.Follows ? FollowAsync(key, duty, token) : UnfollowAsync(key, token),
                cancellation
            );
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            // A hook also fails when its guest goes down, which has ended the duty.
            if (DutyOf(key, versions.View) != duty)
                return false;
            TrafficLog.Crashed(log, key.Application, error);
            await Task.Delay(Interval, clock, cancellation);
            return false;
        }
    }

    private Duty? DutyOf(ReleaseKey key, VersionView view)
    {
        TrafficRecord traffic = view.TrafficOf(key.Application);
        if (
            traffic is not { Pending: null, Handover: null, Standing: Standing.Confirmed, Last: null or { NeedsCleanup: false } }
            || !view.Running.Contains(key)
            || !view.StateOf(key).ShallRun
            || followers.PredecessorOf(key, traffic) is not { } predecessor
        )
            return null;
        if (key.Version != traffic.Active)
            return new Duty(Follows: false, predecessor, traffic.Generation);
        VersionState older = view.StateOf(key with { Version = predecessor });
        return traffic.IsActivated && older is not VersionState.Stopping
            ? new Duty(Follows: older.ShallRun, predecessor, traffic.Generation)
            : null;
    }

    private async Task FollowAsync(ReleaseKey key, Duty duty, CancellationToken cancellation)
    {
        while (true)
        {
            FollowRun run;
            try
            {
                run = await hook.FollowAsync(key, duty.Predecessor, same => same, cancellation);
            }
            catch (Exception error) when (!cancellation.IsCancellationRequested)
            {
                run = FollowOutput.Failure(error.Message);
            }
            // A run that a stop or a cutover has interrupted says nothing about the replication.
            if (DutyOf(key, versions.View) == duty)
                Record(key, duty, run);
            await Task.Delay(Interval, clock, cancellation);
        }
    }

    private void Record(ReleaseKey key, Duty duty, FollowRun run)
    {
        FollowRecord before,
            after;
        lock (_recording)
        {
            before = followers.RecordOf(key, duty.Predecessor, duty.Generation);
            after = before.With(run, clock.GetUtcNow());
            table.Set(after);
        }
        bool isWorse = before.Warning is null || (before.Diagnosis is null && after.Diagnosis is not null);
        if (isWorse && after.Warning is { } warning)
            LogNotReady(log, warning);
        else if (after.Report is { Ready: true } && before.Report is not { Ready: true })
            LogReady(log, after.Application, after.Predecessor, after.Version);
    }

    private async Task UnfollowAsync(ReleaseKey key, CancellationToken cancellation)
    {
        string work = $"unfollow {key.Version}";
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    await hook.UnfollowAsync(key, cancellation);
                    return;
                }
                catch (Exception error) when (!cancellation.IsCancellationRequested)
                {
                    if (board.Of(key.Application).Failures.GetValueOrDefault(work) != error.Message)
                        TrafficLog.Problem(log, key.Application, error.Message);
                    board.SetFailure(key.Application, work, error.Message);
                }
                await Task.Delay(Retry.After(attempt), clock, cancellation);
            }
        }
        finally
        {
            board.SetFailure(key.Application, work, null);
        }
    }

    [LoggerMessage(EventIds.RollbackReady, LogLevel.Information, "{Application} {Predecessor} follows {Version}")]
    private static partial void LogReady(ILogger log, string application, Version predecessor, Version version);

    [LoggerMessage(EventIds.RollbackNotReady, LogLevel.Warning, "{Warning}")]
    private static partial void LogNotReady(ILogger log, string warning);

    /// <summary>What the hook has to do: follow, or else unfollow.</summary>
    private sealed record Duty(bool Follows, Version Predecessor, long Generation);
}
