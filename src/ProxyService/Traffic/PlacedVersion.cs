using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Traffic;

/// <summary>What <see cref="AdmissionRules"/> knows about a version's release and guest.</summary>
/// <param name="Version">The version.</param>
/// <param name="Manifest">Its release; null if the node does not have it.</param>
/// <param name="HasGuest">Whether it has a guest, in any state.</param>
/// <param name="IsRunning">Whether the guest is healthy and has its ports.</param>
/// <param name="IsRouted">Whether the gateway can reach it.</param>
/// <param name="TakesClients">Whether it serves, or is being stopped with nothing to replace it yet.</param>
internal sealed record PlacedVersion(
    Version Version,
    ReleaseManifest? Manifest,
    bool HasGuest,
    bool IsRunning,
    bool IsRouted,
    bool TakesClients
);
