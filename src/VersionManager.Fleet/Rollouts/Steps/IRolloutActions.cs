using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>The work of a rollout besides its record.
/// Each action is safe to repeat, and names members as the record does.</summary>
/// <remarks>The tests implement it, to run whole rollouts on a simulated clock.
/// The actions throw <see cref="NodeException"/>, <see cref="ProblemException"/> or
/// <see cref="ReleaseException"/>.</remarks>
internal interface IRolloutActions
{
    /// <summary>Whether this shell has the release folder.</summary>
    bool HasRelease { get; }

    /// <summary>The number of gate scripts that this shell was given.</summary>
    int ScriptGates { get; }

    Task UploadAsync(string member, CancellationToken cancellation);

    /// <summary>Whether a member neither has the release nor is fetching it.</summary>
    Task<bool> LacksReleaseAsync(string member, CancellationToken cancellation);

    /// <summary>Stores a migration's assignment or result on a member.</summary>
    Task RecordMigrationAsync(string member, SchemaMigration migration, CancellationToken cancellation);

    /// <summary>Has the assigned member start a migration. Its status shows the result.</summary>
    Task StartMigrationAsync(SchemaMigration migration, CancellationToken cancellation);

    /// <summary>Stores a result on those of <see cref="MigrationPlan.Outsiders"/> that respond.</summary>
    Task ReportToOutsidersAsync(SchemaMigration migration, CancellationToken cancellation);

    /// <summary>Makes a version active by cutover, on one member or a whole cluster.
    /// Cancels a cutover in the other direction.</summary>
    Task SwitchAsync(IReadOnlyList<string> members, Version target, CancellationToken cancellation);

    /// <summary>Closes the connections that clients keep to the new version's managed ports. Failures are warnings.</summary>
    Task DisconnectAsync(IReadOnlyList<string> members, CancellationToken cancellation);

    /// <summary>Stops the new version on a member that has no other.</summary>
    Task StopAsync(string member, CancellationToken cancellation);

    Task RetireAsync(Version version, CancellationToken cancellation);

    /// <summary>Carries out <see cref="RolloutPlan.Pruning"/> on every member.</summary>
    Task PruneAsync(CancellationToken cancellation);

    /// <summary>Runs a gate script. Returns why it failed, or null.</summary>
    Task<string?> RunGateAsync(int index, GateContext context, CancellationToken cancellation);

    /// <summary>Runs the plan's shadow on members that have the release, and removes it. Failures are in the result.</summary>
    Task<ShadowOutcome> RunShadowAsync(IReadOnlyList<string> members, CancellationToken cancellation);
}

/// <summary>What a rollout's shadow showed.</summary>
/// <param name="Result">The result of its gate.</param>
/// <param name="Comparison">The details; null if no responses were compared.</param>
internal sealed record ShadowOutcome(GateResult Result, ComparisonSummary? Comparison = null);
