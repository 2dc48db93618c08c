using System.Collections.Concurrent;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Versions.Marks;

/// <summary>
/// The versions to which the nodes' gateways write, as each node said last (docs/reference/gateway-fan-out.md).
/// </summary>
internal sealed class FleetWrites(VersionTable versions, TimeProvider clock)
{
    // Of each application: one that runs on many nodes must leave room for the others.
    private const int MaximalNodes = 4096;

    private readonly ConcurrentDictionary<string, Version> _written = new(StringComparer.Ordinal),
        _complete = new(StringComparer.Ordinal),
        _read = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<IPAddress, NodeWrites>> _applications = new(
        StringComparer.Ordinal
    );

    /// <summary>The highest version that this node's gateway writes to; 0.0 for none.</summary>
    public Version Written(string application) => Of(_written, application);

    /// <summary>The highest version that has every write which this node took; 0.0 for none.</summary>
    public Version Complete(string application) => Of(_complete, application);

    /// <summary>The highest version that reads at this node's gateway ask first; 0.0 for none.</summary>
    public Version Read(string application)
    {
        Version agreed = versions.View.TrafficOf(application).ReadWatermark ?? new Version(0, 0);
        return _read.GetValueOrDefault(application) is { } read && read < agreed ? read : agreed;
    }

    /// <summary>Records the version that reads ask first. The nodes may have agreed on a higher one, which the gateway does not
    /// use yet.</summary>
    public void SetRead(string application, Version version) => _read[application] = version;

    /// <summary>Records that this node's gateway writes to a version.</summary>
    public void SetWritten(ReleaseKey key) => _written[key.Application] = key.Version;

    /// <summary>Records that a version has every write which this node took.</summary>
    public void SetComplete(ReleaseKey key) => _complete[key.Application] = key.Version;

    /// <summary>What a node said last, or others said of it; null for nothing.</summary>
    public NodeWrites? Find(string application, IPAddress node) =>
        _applications.GetValueOrDefault(application)?.GetValueOrDefault(node);

    /// <summary>The other nodes that said that they run the application, and were not silent for a week since.</summary>
    public IEnumerable<IPAddress> NodesOf(string application) => Of(application, writes => writes.Runs);

    /// <summary>The same, and the nodes that only others have named.</summary>
    public IEnumerable<IPAddress> Named(string application) => Of(application, writes => writes.Runs || writes.IsHearsay);

    /// <summary>Records what a node says. If it does not write to the agreed version, the agreement is over: that version lacks
    /// the node's writes.</summary>
    public void Hear(IPAddress node, string application, MarkMessage told)
    {
        if (told.Maximal == VersionCode.None)
        {
            Left(node, application);
            return;
        }
        Set(node, application, new NodeWrites(told.Written, told.Complete, told.Read, clock.GetTimestamp()));
        foreach (IPAddress other in told.Nodes)
        {
            // Half of the room is for nodes that speak for themselves.
            if (Find(application, other) is null)
                Set(other, application, NodeWrites.Hearsay, MaximalNodes / 2);
        }
        VersionView view = versions.View;
        if (view.TrafficOf(application).ReadWatermark is not { } agreed || told.Written >= VersionCode.Encode(agreed))
            return;
        Version? common = view
            .Running.Where(key => key.Application == application && VersionCode.Encode(key.Version) <= told.Written)
            .Select(key => key.Version)
            .Max();
        if (common is null)
            return;
        _complete.TryRemove(application, out _);
        versions.Apply(application, new TrafficEvent.FleetCaughtUp(common));
    }

    /// <summary>Records that a node does not run the application.</summary>
    public void Left(IPAddress node, string application) => Set(node, application, NodeWrites.None);

    /// <summary>Forgets a node.</summary>
    public void Forget(IPAddress node)
    {
        foreach (ConcurrentDictionary<IPAddress, NodeWrites> nodes in _applications.Values)
            nodes.TryRemove(node, out _);
    }

    private Version Of(ConcurrentDictionary<string, Version> known, string application)
    {
        VersionView view = versions.View;
        Version agreed = view.TrafficOf(application).ReadWatermark ?? new Version(0, 0);
        return
            known.GetValueOrDefault(application) is { } version
            && version > agreed
            && version <= view.Wanted(application)
            && !view.IsClosed(new ReleaseKey(application, version))
            ? version
            : agreed;
    }

    private IEnumerable<IPAddress> Of(string application, Func<NodeWrites, bool> which) =>
        _applications
            .GetValueOrDefault(application)
            ?.Where(node =>
                which(node.Value) && (node.Value.IsHearsay || clock.GetElapsedTime(node.Value.Heard) < PeerTable.NodeLifetime)
            )
            .Select(node => node.Key)
        ?? [];

    private void Set(IPAddress node, string application, NodeWrites said, int limit = MaximalNodes)
    {
        ConcurrentDictionary<IPAddress, NodeWrites> nodes = _applications.GetOrAdd(application, _ => new());
        if (nodes.Count < limit || nodes.ContainsKey(node))
            nodes[node] = said;
    }
}

/// <summary>What a node says of an application.</summary>
/// <param name="Written">The highest version that its gateway writes to.</param>
/// <param name="Complete">The highest version that has every write which the node took.</param>
/// <param name="Read">The highest version that reads there ask first.</param>
/// <param name="Heard">When it said so, by the clock's timestamp.</param>
internal sealed record NodeWrites(ulong Written, ulong Complete, ulong Read, long Heard)
{
    /// <summary>The node does not run the application, and so agrees with every version.</summary>
    public static NodeWrites None { get; } = new(ulong.MaxValue, ulong.MaxValue, ulong.MaxValue, 0);

    /// <summary>Another node says that the node runs the application.</summary>
    public static NodeWrites Hearsay { get; } = new(ulong.MaxValue, ulong.MaxValue, ulong.MaxValue, 0);

    /// <summary>Whether the node itself said that it runs the application.</summary>
    public bool Runs => Written != ulong.MaxValue;

    /// <summary>Whether the node has said nothing itself.</summary>
    public bool IsHearsay => ReferenceEquals(this, Hearsay);
}
