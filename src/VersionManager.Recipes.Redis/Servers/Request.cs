namespace VersionManager.Recipes.Redis.Servers;

/// <summary>What hooks ask of a version's supervising process. Only that can change the older version's files.</summary>
internal enum Request
{
    /// <summary>Keeps the present files until the outcome of the given cutover is known.</summary>
    Keep,

    /// <summary>Flushes the copy, and records that it is whole.</summary>
    Complete,

    /// <summary>Restarts the server on the kept files, after a partial copy or one of the given cutover.</summary>
    Revert,

    /// <summary>Deletes the kept files.</summary>
    Forget,

    /// <summary>Keeps the setting in the given line through restarts.</summary>
    Carry,

    /// <summary>Marks the snapshot as one that only takes the keys to the server's activation.</summary>
    Transient,

    /// <summary>Locks or unlocks with the password with which the server started.</summary>
    Lock,
    Unlock,

    /// <summary>Saves the server's replication role, now and whenever it changes.</summary>
    TrackRole,

    /// <summary>Restarts a Cluster node empty, with the given nodes.conf.</summary>
    Join,

    /// <summary>Restarts a Cluster node on its data, without or with its cluster.</summary>
    Isolate,
    Rejoin,

    /// <summary>Replaces Sentinel's state with the given one. The second also checks that Sentinel starts with it.</summary>
    SetSentinel,
    TrySentinel,

    StartSentinel,
    StopSentinel,

    /// <summary>Starts to collect the names of changed keys. The argument tells whether it is this version's server.</summary>
    TrackChanges,

    /// <summary>Prints the names since the last such request, or fails if they are unknown.</summary>
    TakeChanges,
    StopTracking,
}
