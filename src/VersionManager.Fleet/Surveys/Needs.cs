using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet;

/// <summary>What an application's strategy needs from a workflow. No workflow tests the strategy itself.</summary>
internal static class Needs
{
    /// <summary>Whether one version has a node's data, so that its clients move only by cutover.</summary>
    public static bool NeedsCutover(this TrafficInfo? traffic) => traffic is { IsExclusive: true };

    /// <summary>Whether a release gets its clients only by cutover.</summary>
    public static bool NeedsCutover(this ReleaseManifest release) => release.Strategy == ReleaseStrategy.Cutover;
}
