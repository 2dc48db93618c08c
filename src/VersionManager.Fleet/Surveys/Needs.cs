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

    /// <summary>What every daemon must support before any gets a release; null for nothing.</summary>
    public static (string Capability, string Feature)? NeededCapability(this ReleaseManifest release) =>
        release switch
        {
            { Worker: not null } => (Capability.ReleaseWorker, "'worker' in release.json"),
            { Strategy: ReleaseStrategy.Single } => (Capability.SingleStrategy, "the single strategy"),
            { Strategy: ReleaseStrategy.Cutover } => (Capability.Cutover, "the cutover strategy"),
            { Strategy: null, Hooks: { Activate: null, Deactivate: null } } => null,
            _ => (Capability.Cutover, "the activate and deactivate hooks"),
        };
}
