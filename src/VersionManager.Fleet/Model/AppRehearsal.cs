using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;

namespace VersionManager.Fleet;

/// <summary>The result of rehearsing an upgrade on one node: the output of <c>Test-AppRelease -Rehearse</c>.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version that was rehearsed.</param>
/// <param name="Reason">Why the rehearsal failed; null if it passed.</param>
public sealed record AppRehearsal(string Node, string Application, Version Version, string? Reason)
{
    /// <summary>Whether the migration, its verification and all checks succeeded, and the shadow was removed.</summary>
    public bool Passed => Reason is null;

    /// <summary>Whether it passed, and a verify hook, a recipe or a check has examined the copy.</summary>
    public bool Verified { get; init; }

    /// <summary>What the release's hooks have compared. Empty if they reported nothing.</summary>
    public IReadOnlyList<VerificationInfo> Verification { get; init; } = [];

    /// <summary>The version whose state was copied; null if the shadow did not start.</summary>
    public Version? From { get; init; }

    /// <summary>The last phase that the shadow reached; null if it did not start.</summary>
    public ShadowPhase? Phase { get; init; }

    /// <summary>How long the migration took, without the application's start and the checks.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>How long the hooks took that a cutover runs while clients wait. Zero for other strategies, and null if the
    /// migration failed.</summary>
    public TimeSpan? EstimatedPause { get; init; }

    /// <summary>The largest size that the new version's state reached.</summary>
    public long DiskBytes { get; init; }

    /// <summary>The disk space that was available for it.</summary>
    public long AvailableBytes { get; init; }

    /// <summary>The last line of output of the release's check hook.</summary>
    public string? Note { get; init; }
}
