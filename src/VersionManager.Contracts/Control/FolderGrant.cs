using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Control;

/// <summary>A host path that the node's operator lets an application's guests use.</summary>
/// <param name="Kind">What the path is for.</param>
/// <param name="HostPath">The absolute path on the node.</param>
/// <param name="GuestPath">Where guests see a state or shared folder. The default is the host path.</param>
/// <param name="Version">The version whose state folder it is. The other kinds have none.</param>
/// <param name="ReadOnly">Whether guests can only read a shared folder.</param>
public sealed record FolderGrant(
    FolderKind Kind,
    string HostPath,
    string? GuestPath = null,
    Version? Version = null,
    bool ReadOnly = false
)
{
    /// <summary>Whether a shared folder replaces the one at its guest path, and is created at the next start if it is
    /// missing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Create { get; init; }
}
