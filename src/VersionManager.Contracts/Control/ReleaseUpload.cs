using VersionManager.Contracts.Shadows;
using VersionManager.Contracts.Signing;

namespace VersionManager.Contracts.Control;

/// <summary>The response to <c>POST /v1/releases</c>, whose body is the bytes of <c>release.json</c>: the files that the node
/// still needs.</summary>
/// <param name="Application">The application, as the manifest names it.</param>
/// <param name="Version">The version, as the manifest names it.</param>
/// <param name="Missing">
/// The SHA-256 (lower-case hexadecimal) of each file that the node has in no release of the application; send them with
/// <c>POST /v1/releases/{application}/{version}/files</c>, then <c>POST .../commit</c>.
/// </param>
public sealed record ReleaseUpload(string Application, Version Version, IReadOnlyList<string> Missing);

/// <summary>Ends an upload: <c>POST /v1/releases/{application}/{version}/commit</c>.</summary>
/// <param name="Start">Whether the upgrade to the version starts at once.</param>
public sealed record CommitReleaseRequest(bool Start)
{
    /// <summary>The operator's signature for republishing a withdrawn version; null for none.</summary>
    public TombstoneSignature? Signature { get; init; }

    /// <summary>Starts a shadow of the release, and does not publish its version; null for an ordinary commit.</summary>
    public ShadowRequest? Shadow { get; init; }
}
