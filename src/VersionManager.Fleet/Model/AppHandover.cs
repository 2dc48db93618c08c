using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>An import, restart or export that has succeeded on a node.</summary>
/// <param name="Node">The node.</param>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version.</param>
/// <param name="Kind">Import, Restart or Export.</param>
/// <param name="Pause">How long clients waited; null if the daemon restarted before it could measure that.</param>
/// <param name="Unit">The systemd unit that was taken over or now serves; null for none.</param>
/// <param name="Path">The folder of the imported release; null for a restart or an export.</param>
public sealed record AppHandover(
    string Node,
    string Application,
    Version Version,
    HandoverKind Kind,
    TimeSpan? Pause,
    string? Unit,
    string? Path
)
{
    /// <summary>The gateway requests that a restart cut off at its drain limit; null without a gateway.</summary>
    public int? CutRequests { get; init; }
}
