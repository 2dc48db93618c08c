namespace VersionManager.Contracts.Shadows;

/// <summary>The phases that prepare a shadow, in order. A phase does nothing if the release has no hook for it.</summary>
public enum ShadowPhase
{
    /// <summary>The guest starts and becomes healthy.</summary>
    Start,

    /// <summary>The disk space is checked, and the check hook runs.</summary>
    Check,

    /// <summary>The migrate hook copies the state; with the cutover strategy, this is the pre-copy.</summary>
    Copy,

    /// <summary>The final copy of the cutover strategy, but without a pause.</summary>
    FinalCopy,

    /// <summary>The verify hook runs.</summary>
    Verify,

    /// <summary>The activate hook runs.</summary>
    Activate,

    /// <summary>The cleanup hook removes what the copy set up in the source.</summary>
    Cleanup,

    /// <summary>All phases have succeeded.</summary>
    Ready,
}
