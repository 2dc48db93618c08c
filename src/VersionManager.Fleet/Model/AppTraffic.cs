using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>Where a node sends the clients of an application.</summary>
public sealed record AppTraffic : TrafficInfo
{
    internal AppTraffic(string node, TrafficInfo traffic)
        : base(traffic) => Node = node;

    /// <summary>The node's name.</summary>
    public string Node { get; }
}
