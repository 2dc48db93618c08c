using System.Text.Json.Serialization;
using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>The statuses with which both versions respond to a node's own GET request.</summary>
/// <param name="Path">The path, without a query.</param>
/// <param name="Before">The old version's first status.</param>
/// <param name="Old">The old version's latest status, or <see cref="RouteCount.Broken"/>.</param>
/// <param name="New">The same for the new version.</param>
/// <param name="IsStable">Whether the new version is expected to have the page too. Otherwise only server errors count.</param>
public sealed record PageSample(string Path, int Before, int Old, int New, bool IsStable)
{
    /// <summary>The number of consecutive requests for which the new version was worse.</summary>
    public int Repeats { get; init; }

    /// <summary>The time from the first of those to the last.</summary>
    public double Seconds { get; init; }

    /// <summary>Whether the new version fails where the old one does not.</summary>
    [JsonIgnore]
    public bool IsWorse => New >= 500 ? Old < 500 : IsStable && Old < 400 && New is 401 or 403 or 404 or 410;

    /// <summary>Whether the new version responds as servers do that reject the node's address or its Host header.</summary>
    [JsonIgnore]
    public bool IsRejected => New is 400 or 403 or 421;
}
