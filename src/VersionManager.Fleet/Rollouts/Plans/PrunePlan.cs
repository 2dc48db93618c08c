namespace VersionManager.Fleet.Rollouts;

/// <summary>What <c>-Keep</c> does after a rollout. Both lists start with the oldest version.</summary>
/// <param name="Kept">The versions that stop, and can start again.</param>
/// <param name="Pruned">The versions that lose their releases and logs.</param>
/// <param name="RemoveState">Whether the plan's retired versions lose their state folders.</param>
internal sealed record PrunePlan(IReadOnlyList<Version> Kept, IReadOnlyList<Version> Pruned, bool RemoveState);
