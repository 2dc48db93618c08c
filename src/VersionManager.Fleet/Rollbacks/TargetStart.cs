namespace VersionManager.Fleet.Rollbacks;

/// <summary>How a node starts the version that a rollback returns to, before that gets clients.</summary>
internal enum TargetStart
{
    /// <summary>It is ready.</summary>
    None,

    /// <summary>It is stopped, and the node has its release.</summary>
    Kept,

    /// <summary>The node was added later or missed the version, and fetches the release from another.</summary>
    Fetch,

    /// <summary>A standby with outdated settings stops and starts. Unlike a handover, a failure restores no old secret.</summary>
    Restart,

    /// <summary>Such a standby would miss writes while stopped, so the daemon restarts it.</summary>
    Handover,
}
