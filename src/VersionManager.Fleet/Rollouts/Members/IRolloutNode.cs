using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>A node's rollout routes for one application. A call to a silent node fails after a few seconds.</summary>
internal interface IRolloutNode
{
    /// <summary>The status. With <paramref name="after"/>, it waits up to two seconds for a change.</summary>
    Task<RolloutStatus> GetAsync(long? after, CancellationToken cancellation);

    Task<RolloutStatus> PutAsync(RolloutEnvelope record, CancellationToken cancellation);

    Task<RolloutSample> SampleAsync(CancellationToken cancellation);

    Task<RolloutLock> LockAsync(RolloutLockRequest request, CancellationToken cancellation);

    Task UnlockAsync(string token, CancellationToken cancellation);

    Task RecordGatesAsync(RecordGatesRequest request, CancellationToken cancellation);
}
