namespace VersionManager.Contracts.Releases;

/// <summary>The section <c>migration</c> of <c>release.json</c>: when the migrate hook runs, and how long it may take.</summary>
public sealed record ReleaseMigration
{
    /// <summary>The longest <see cref="TimeoutSeconds"/>: a week.</summary>
    public const int LongestTimeoutSeconds = 604_800;

    /// <summary>The pause limit of a cutover, unless the release or the operator sets one.</summary>
    public const long DefaultMaxPauseMilliseconds = 10_000;

    /// <summary>The highest pause limit: an hour.</summary>
    public const long LongestPauseMilliseconds = 3_600_000;

    /// <summary>Who starts the migration.</summary>
    public MigrationStart Start { get; init; } = MigrationStart.Automatic;

    /// <summary>How long one attempt, migrate and verify together, may take: 1 to <see cref="LongestTimeoutSeconds"/>; null for
    /// the node's time-out.</summary>
    public int? TimeoutSeconds { get; init; }

    /// <summary>How long a cutover may pause clients before it is aborted: 1 to <see cref="LongestPauseMilliseconds"/>.</summary>
    public long? MaxPauseMilliseconds { get; init; }

    /// <summary>The names of the cutover hooks that run on the coordinator only; null if all run on every member.</summary>
    public IReadOnlyList<string>? OncePerFleet { get; init; }
}

/// <summary>Who starts a version's migration.</summary>
public enum MigrationStart
{
    /// <summary>The node, once the version is healthy.</summary>
    Automatic,

    /// <summary>An operator, with <c>Start-StateMigration</c>.</summary>
    Manual,

    /// <summary>A rollout, on one node, before the version starts anywhere. It needs the single strategy.</summary>
    Once,
}
