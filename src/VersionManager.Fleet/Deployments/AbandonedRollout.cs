using VersionManager.Contracts;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>An open rollout that no command drives any more, and that -ReplaceRollout rolls back.</summary>
internal static class AbandonedRollout
{
    private static readonly TimeSpan RestoreTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Null if no rollout is open, or a deployment of this version can resume it.</summary>
    public static RolloutRecord? Find(ObservedState observed, Version version) =>
        observed.Latest is { IsOpen: true } open
        && (open.IsAborted || open.Version != version || observed.Nodes.Any(node => node.Snapshot.HasOtherRelease))
            ? open
            : null;

    /// <summary>Rolls it back under the deployment's lock, and plans the deployment again.</summary>
    public static async Task<PreparedDeployment> ReplaceAsync(FleetDeployment deployment, LockOptions locking, FleetWork work)
    {
        RolloutTarget open = await new RolloutSurvey(deployment.Author, work)
            .FindAsync(deployment.File.Release.Application, deployment.Nodes, isUrgent: false)
            .ConfigureAwait(false);
        string reason = $"{deployment.Author.Name} has replaced it with a deployment of {deployment.File.Release.Version}.";
        await open.DriveAsync(work, new(), (driver, cancellation) => driver.StopAsync(reason, false, cancellation))
            .ConfigureAwait(false);
        // The nodes restore their settings on their own, and the new plan must start from those.
        await Deadline
            .TryWaitAsync(
                late => NodeWait.UntilAsync(FindRestoredAsync, late),
                RestoreTimeout,
                TimeProvider.System,
                work.Cancellation
            )
            .ConfigureAwait(false);
        PreparedDeployment next = await deployment.PrepareAsync(locking, work).ConfigureAwait(false);
        return next.Abandoned is null
            ? next
            : throw open.Fleet.Interrupted($"The rollout of {open.Name} is still open. Run Stop-AppRollout, and deploy again.");

        async Task<ObservedState?> FindRestoredAsync()
        {
            ObservedState now = await deployment.ObserveAsync(work).ConfigureAwait(false);
            return now.Nodes.Any(node => node.Deployment is { HasCheckpoint: true }) ? null : now;
        }
    }
}
