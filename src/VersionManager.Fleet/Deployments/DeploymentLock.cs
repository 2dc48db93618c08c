using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>Holds the rollout lock from before a deployment's first write until its end.</summary>
internal sealed class DeploymentLock : IAsyncDisposable
{
    private RolloutLease? _lease;

    public bool IsHeld => _lease?.IsHeld() == true;

    /// <summary>Whether some locked nodes are outside the rollout, whose record then cannot stop a displaced operator from
    /// starting a migration there. Taking the lock by force therefore waits until that operator's lease has expired.</summary>
    public bool HasOutsiders { get; set; }

    /// <summary>Takes the lock on all nodes of a fleet, after releasing what it holds.</summary>
    /// <exception cref="NodeException">Another operator holds it beyond the timeout, or a node does not respond.</exception>
    public async Task AcquireAsync(
        RolloutFleet fleet,
        bool force,
        TimeSpan timeout,
        IWorkOutput output,
        CancellationToken cancellation
    )
    {
        long started = fleet.Clock.GetTimestamp();
        await DisposeAsync().ConfigureAwait(false);
        for (int attempt = 1; ; attempt++)
        {
            _lease = new RolloutLease(fleet, force) { IsOfDeployment = true };
            try
            {
                await _lease.AcquireAsync(cancellation).ConfigureAwait(false);
                if (force && HasOutsiders)
                    await Task.Delay(RolloutLease.Length, fleet.Clock, cancellation).ConfigureAwait(false);
                return;
            }
            catch (NodeException error)
            {
                await DisposeAsync().ConfigureAwait(false);
                if (error.Kind != NodeErrorKind.RolloutLocked || fleet.Clock.GetElapsedTime(started) >= timeout)
                    throw;
                if (attempt == 1)
                    output.WriteHost($"Waiting up to {timeout.TotalSeconds:0} s for another deployment of {fleet.Application}.");
            }
        }
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _lease, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
}
