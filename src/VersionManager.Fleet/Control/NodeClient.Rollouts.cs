using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet;

internal sealed partial class NodeClient
{
    /// <summary>The latest rollout of each application.</summary>
    public Task<IReadOnlyList<RolloutStatus>> GetRolloutsAsync(CancellationToken cancellation) =>
        GetAsync("/v1/rollouts", ContractsJson.Default.IReadOnlyListRolloutStatus, cancellation);

    /// <summary>The rollout status of an application. With <paramref name="after"/>, a long poll.</summary>
    public Task<RolloutStatus> GetRolloutAsync(
        string application,
        long? after,
        int waitSeconds,
        CancellationToken cancellation
    ) =>
        GetAsync(
            RolloutPath(application) + Query(("after", after), ("wait", after is null ? null : waitSeconds)),
            ContractsJson.Default.RolloutStatus,
            cancellation,
            waitSeconds
        );

    /// <summary>Offers a record. The response has the record that the node keeps.</summary>
    public Task<RolloutStatus> PutRolloutAsync(string application, RolloutEnvelope record, CancellationToken cancellation) =>
        ReadAsync(PutAsync(RolloutPath(application), record, cancellation), ContractsJson.Default.RolloutStatus);

    /// <summary>Takes or renews the rollout lock. The response has another token if someone else holds it.</summary>
    public Task<RolloutLock> LockRolloutAsync(string application, RolloutLockRequest request, CancellationToken cancellation) =>
        ReadAsync(PutAsync($"{RolloutPath(application)}/lock", request, cancellation), ContractsJson.Default.RolloutLock);

    /// <summary>Releases the rollout lock if the token holds it.</summary>
    public Task UnlockRolloutAsync(string application, string token, CancellationToken cancellation) =>
        DeleteAsync($"{RolloutPath(application)}/lock" + Query(("token", token)), cancellation);

    private static string RolloutPath(string application) => $"/v1/rollouts/{Escape(application)}";
}
