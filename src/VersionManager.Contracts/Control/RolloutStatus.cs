using VersionManager.Contracts.Rollouts;

namespace VersionManager.Contracts.Control;

/// <summary>One node's view of an application's latest rollout: <c>GET /v1/rollouts/{application}</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Sequence">The value of <c>after</c> for the next poll.</param>
/// <param name="Record">The record; null if there was no rollout, or if it has not changed since <c>after</c>.</param>
/// <param name="Reached">The stage that is in effect here: the version is healthy, and clients are routed accordingly.</param>
/// <param name="Active">The version that gets the clients which no canary rule selects.</param>
/// <param name="Failure">Why the version failed on this node; null if it has not. It lasts until the next rollout.</param>
/// <param name="Waiting">Why the node has not reached its stage yet; null if it has.</param>
/// <param name="Lock">The rollout lock; null while it is free.</param>
/// <param name="Generations">The tombstone generation of each version that was ever withdrawn.</param>
/// <param name="HasCoordinator">Whether etcd stores the lock and the record, so that no majority of nodes is needed.</param>
public sealed record RolloutStatus(
    string Application,
    long Sequence,
    RolloutEnvelope? Record,
    MemberStage Reached,
    Version? Active,
    string? Failure,
    string? Waiting,
    RolloutLock? Lock,
    IReadOnlyDictionary<string, int> Generations,
    bool HasCoordinator
)
{
    /// <summary>The application's recent schema migrations that the node knows of; null for none.</summary>
    public IReadOnlyList<SchemaMigration>? Migrations { get; init; }

    /// <summary>The names of the settings that the node restored when the rollout failed; null for none.</summary>
    public IReadOnlyList<string>? RestoredSettings { get; init; }
}

/// <summary>The lease of the operator who advances an application's rollout.</summary>
/// <param name="Token">Identifies the holder's command. It is no secret.</param>
/// <param name="Holder">The holder, for display.</param>
/// <param name="Acquired">When the holder took the lock.</param>
/// <param name="Renewals">Increases with each renewal, which shows that the holder is alive.</param>
public sealed record RolloutLock(string Token, string Holder, DateTimeOffset Acquired, long Renewals);

/// <summary>Takes or renews the lock: <c>PUT /v1/rollouts/{application}/lock</c>. The response is the lock as it is afterwards,
/// which has another token if someone else holds it.</summary>
/// <param name="Token">Up to 64 letters and digits, chosen at random.</param>
/// <param name="Holder">The holder, for display.</param>
/// <param name="Seconds">The length of the lease, 1 to 300.</param>
/// <param name="Force">Whether to take the lock from another holder.</param>
public sealed record RolloutLockRequest(string Token, string Holder, int Seconds, bool Force = false);
