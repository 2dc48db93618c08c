using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Dashboard;

/// <summary>The result of polling a node.</summary>
internal sealed record NodeStatus(string Name)
{
    /// <summary>Null before the first response, and after a failure.</summary>
    public NodeInfo? Info { get; init; }
    public Exception? Error { get; init; }
    public IReadOnlyList<AppVersionInfo> Versions { get; init; } = [];
    public IReadOnlyList<AppHealthInfo> Health { get; init; } = [];
    public IReadOnlyList<TrafficInfo> Traffic { get; init; } = [];
    public IReadOnlyList<(RolloutStatus Status, ParsedRecord Parsed)> Rollouts { get; init; } = [];

    /// <summary>The latest events, newest first.</summary>
    public IReadOnlyList<AppEventInfo> Events { get; init; } = [];
}
