namespace VersionManager.ProxyService.Traffic;

/// <summary>What the traffic rules know about an application's versions on this node.</summary>
/// <param name="Serving">The versions that run and are not being stopped.</param>
/// <param name="Wanted">The versions that should run.</param>
/// <param name="IsStopped">Whether a version neither should run nor is still being stopped.</param>
/// <param name="HasTombstone">Whether a version is obsolete or withdrawn.</param>
internal sealed record VersionFacts(
    IReadOnlyList<Version> Serving,
    IReadOnlyList<Version> Wanted,
    Func<Version, bool> IsStopped,
    Func<Version, bool> HasTombstone
);
