namespace VersionManager.Contracts.Control;

/// <summary>The kinds of events. They are strings so that a client can read the journal of a newer daemon.</summary>
public static class EventKind
{
    /// <summary>An operator asked for a change.</summary>
    public const string Request = nameof(Request);

    /// <summary>The rollout lock was taken, denied or released.</summary>
    public const string Lock = nameof(Lock);

    /// <summary>A rollout record has a new revision.</summary>
    public const string Rollout = nameof(Rollout);

    /// <summary>A gate was evaluated.</summary>
    public const string Gate = nameof(Gate);

    /// <summary>A version started.</summary>
    public const string Started = nameof(Started);

    /// <summary>A version could not be deployed.</summary>
    public const string Failed = nameof(Failed);

    /// <summary>A version exited unexpectedly.</summary>
    public const string Crashed = nameof(Crashed);

    /// <summary>A version was stopped.</summary>
    public const string Stopped = nameof(Stopped);

    /// <summary>A version became unhealthy.</summary>
    public const string Unhealthy = nameof(Unhealthy);

    /// <summary>A version is healthy again.</summary>
    public const string Recovered = nameof(Recovered);

    /// <summary>A version got some of the clients.</summary>
    public const string Canary = nameof(Canary);

    /// <summary>The node rejected the version of a rollout.</summary>
    public const string CanaryRemoved = nameof(CanaryRemoved);

    /// <summary>A version became the default.</summary>
    public const string Promoted = nameof(Promoted);

    /// <summary>A state migration ended.</summary>
    public const string Migration = nameof(Migration);

    /// <summary>A cutover was committed or aborted.</summary>
    public const string Cutover = nameof(Cutover);

    /// <summary>An import, restart or export ended.</summary>
    public const string Handover = nameof(Handover);

    /// <summary>A shadow became ready, failed or was removed.</summary>
    public const string Shadow = nameof(Shadow);

    /// <summary>Journalled writes were passed to a repair hook.</summary>
    public const string Repair = nameof(Repair);

    /// <summary>A version was outvoted, or the versions had no majority.</summary>
    public const string Dissent = nameof(Dissent);

    /// <summary>A version was retired, withdrawn or published again.</summary>
    public const string Tombstone = nameof(Tombstone);

    /// <summary>The settings that last worked were restored.</summary>
    public const string Settings = nameof(Settings);

    /// <summary>The daemon started or stopped, or its journal lost events.</summary>
    public const string Daemon = nameof(Daemon);
}
