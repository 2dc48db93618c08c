using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Finishes a decided cutover on this member: waits until clients are admitted, then runs resume and cleanup.</summary>
internal sealed class CutoverCleanup(
    VersionTable versions,
    TrafficReconciler reconciler,
    CutoverHooks hooks,
    HookServers servers,
    CopyPriority priority,
    FollowHook follow,
    CutoverEvidence evidence,
    DataPaths dataPaths,
    StatusBoard board,
    TimeProvider clock,
    ILogger<CutoverCleanup> log
)
{
    private const string Work = "cleanup";
    private static readonly Backoff Retry = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    private static readonly TimeSpan AdmissionTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns when the hooks have succeeded, or the next cutover has started.</summary>
    public async Task RunAsync(string application, CutoverResult result, CancellationToken cancellation)
    {
        Cutover cutover = result.Cutover;
        priority.Restore(new ReleaseKey(application, cutover.To));
        if (result.Failure is { } failure)
            CutoverLog.Aborted(log, cutover.Id, application, failure);
        else
            CutoverLog.Committed(log, cutover.Id, application, cutover.To);
        await versions.RunWhileAsync(
            view => view.TrafficOf(application) is { Pending: null } traffic && traffic.Last == result,
            token => RetryAsync(application, result, token),
            cancellation
        );
        board.SetFailure(application, Work, null);
    }

    private async Task RetryAsync(string application, CutoverResult result, CancellationToken cancellation)
    {
        for (int attempt = 1; !await TryAsync(application, result, cancellation); attempt++)
        {
            // A guest that comes back may be what the hooks were missing.
            ImmutableHashSet<ReleaseKey> running = versions.View.Running;
            await Deadline.TryWaitAsync(
                token => versions.WaitAsync(view => view.Running != running, token),
                Retry.After(attempt),
                clock,
                cancellation
            );
        }
        versions.Apply(application, new TrafficEvent.CleanedUp(result.Cutover.Id));
    }

    private async Task<bool> TryAsync(string application, CutoverResult result, CancellationToken cancellation)
    {
        Cutover cutover = result.Cutover;
        var newer = new ReleaseKey(application, cutover.Newer);
        bool hasResumed = false;
        string? problem = null;
        try
        {
            if (result.Failure is not null)
                await hooks.KillAsync(newer, cancellation);
            // An operator's comparison of the waiting copy may still run.
            if (cutover.CopyOnly)
                await follow.YieldToCutoverAsync(application, cancellation);
            problem = await WaitForAdmissionAsync(application, cancellation);
            ReleaseKey guest = versions.View.Running.Contains(newer)
                ? newer
                : newer with
                {
                    Version = cutover.Older ?? cutover.Newer,
                };
            bool runsHooks = cutover.MovesClients && versions.View.Running.Contains(guest);
            if (runsHooks)
                await hooks.RunAfterAsync(guest, result, "resume", cancellation);
            hasResumed = true;
            if (problem is null)
                board.Report(application, cutover.Id, progress =>
                    progress.PausedAt is { } start
                        ? progress with
                        {
                            Pause = clock.GetElapsedTime(start),
                            PausedAt = null,
                        }
                        : progress
                );
            dataPaths.Apply(application);
            await servers.StopAsync(application, cutover, cancellation);
            if (runsHooks)
                await hooks.RunAfterAsync(guest, result, "cleanup", cancellation);
            return (runsHooks && guest == newer) || !cutover.MovesClients || !versions.View.StateOf(newer).ShallRun;
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            TrafficLog.Problem(log, application, error.Message);
            board.SetFailure(application, Work, error.Message);
            problem ??= hasResumed ? null : error.Message;
            return false;
        }
        finally
        {
            if (!cancellation.IsCancellationRequested)
                board.Report(application, cutover.Id, progress =>
                    progress with
                    {
                        IsFinished = true,
                        Hook = null,
                        Problem = problem,
                    }
                );
            evidence.Save(application, cutover.Id);
        }
    }

    /// <summary>Returns why clients are still waiting; null once the data path admits them.</summary>
    private async Task<string?> WaitForAdmissionAsync(string application, CancellationToken cancellation)
    {
        if (versions.View.TrafficOf(application) is not { Active: { } version, NeedsOperator: false })
            return "The node accepts no clients.";
        var active = new ReleaseKey(application, version);
        if (
            !await Deadline.TryWaitAsync(
                token =>
                    versions.WaitAsync(
                        view => view.Running.Contains(active) && view.TrafficOf(application).Standing == Standing.Confirmed,
                        token
                    ),
                AdmissionTimeout,
                clock,
                cancellation
            )
        )
            return $"Clients wait until {active} runs and a majority of members is reachable.";
        string? failure = await reconciler.WaitForRoleAsync(active, cancellation);
        await reconciler.WaitForRoutesAsync(cancellation);
        return failure;
    }
}
