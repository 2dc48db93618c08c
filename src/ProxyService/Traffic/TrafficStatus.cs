using System.Collections.Immutable;
using VersionManager.Guests.Model;

namespace VersionManager.ProxyService.Traffic;

/// <summary>What operators see of an application's traffic, besides its record.</summary>
internal sealed record TrafficStatus
{
    /// <summary>This node's progress in its latest cutover.</summary>
    public CutoverProgress? Local { get; init; }

    /// <summary>The progress that other members reported, by address.</summary>
    public ImmutableDictionary<string, CutoverProgress> Peers { get; init; } = ImmutableDictionary<string, CutoverProgress>.Empty;

    /// <summary>The id of the cutover that this node is still coordinating.</summary>
    public string? Coordinating { get; init; }

    /// <summary>The progress of the comparison that an operator has asked for; null if none runs.</summary>
    public CommandProgress? Comparison { get; init; }

    /// <summary>The progress of the older version's rebuild; null if none runs.</summary>
    public CommandProgress? Rebuild { get; init; }

    /// <summary>Why an automatic cutover does not start.</summary>
    public string? Blocker { get; init; }

    /// <summary>The errors of work that is being retried, by the name of that work.</summary>
    public ImmutableDictionary<string, string> Failures { get; init; } = ImmutableDictionary<string, string>.Empty;
}
