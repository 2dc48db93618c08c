using VersionManager.Contracts.Tracing;

namespace VersionManager.Fleet.Tracing;

/// <summary>What a node has recorded.</summary>
internal sealed record NodeTrace(string Node, TraceInfo Info);

/// <summary>A message, with its sender's and its receiver's record. Either may be missing, and the client keeps none.</summary>
internal sealed class Delivery(Version version, string from, string to, TraceMessage? sent, TraceMessage? received)
{
    public string From => from;

    public string To => to;

    public TraceMessage? Sent => sent;

    public TraceMessage? Received => received;

    public TraceMessage Record => sent ?? received!;

    /// <summary>Whether it is known to have arrived as it was sent.</summary>
    public bool IsComplete => (sent is not null || from == AppHop.Client) && (received is not null || to == AppHop.Client);

    public bool IsShared => sent?.IsShared == true || received?.IsShared == true;

    public HopMessage ToMessage() =>
        new(
            version,
            from,
            to,
            Record.Protocol,
            sent?.GuestPort ?? Record.PeerPort,
            sent?.PeerPort ?? Record.GuestPort,
            Record.Length
        )
        {
            Bytes = Record.Data,
        };
}

/// <summary>The way of a probe through one version. Its causal order comes from the flows and each node's own order, without
/// clocks.</summary>
internal sealed class TracedRoute
{
    private readonly IReadOnlyList<NodeTrace> _nodes;
    private readonly Dictionary<Delivery, int> _depths = [];

    public TracedRoute(IReadOnlyList<NodeTrace> nodes, Version version)
    {
        (_nodes, Version) = (nodes, version);
        (string Node, string Peer, TraceMessage Message)[] records =
        [
            .. from node in nodes from message in At(node.Node)?.Messages ?? [] select (node.Node, NameOf(message.Peer), message),
        ];
        List<(string Node, string Peer, TraceMessage Message)> inputs = [.. records.Where(record => !record.Message.IsOutput)];
        List<Delivery> deliveries = [];
        foreach ((string node, string peer, TraceMessage sent) in records.Where(record => record.Message.IsOutput))
        {
            int index = inputs.FindIndex(input => input.Node == peer && input.Peer == node && AreEnds(sent, input.Message));
            deliveries.Add(new Delivery(version, node, peer, sent, index < 0 ? null : inputs[index].Message));
            if (index >= 0)
                inputs.RemoveAt(index);
        }
        Deliveries =
        [
            .. deliveries,
            .. inputs.Select(input => new Delivery(version, input.Peer, input.Node, null, input.Message)),
        ];
    }

    public Version Version { get; }

    /// <summary>The messages. Those of one sender are in the order in which it sent them.</summary>
    public IReadOnlyList<Delivery> Deliveries { get; }

    /// <summary>A node's record of this version; null if it was not traced or does not run the version.</summary>
    public VersionTrace? At(string node) =>
        _nodes.FirstOrDefault(traced => traced.Node == node)?.Info.Versions.FirstOrDefault(trace => trace.Version == Version);

    /// <summary>Whether a name is that of a traced node, and not an unknown address.</summary>
    public bool IsTraced(string node) => _nodes.Any(traced => traced.Node == node);

    /// <summary>The node with an address; the address itself if none has it, or several do.</summary>
    public string NameOf(string? address) =>
        address is null ? AppHop.Client
        : _nodes.FirstOrDefault(node => node.Info.Addresses is [var first, ..] && first == address) is { } known ? known.Node
        : _nodes.Where(node => node.Info.Addresses.Contains(address)).ToArray() is [var only] ? only.Node
        : address;

    /// <summary>The messages that a node had begun to receive before one of its events.</summary>
    public IEnumerable<Delivery> InputsBefore(string node, long order) =>
        Deliveries.Where(delivery => delivery.To == node && delivery.Received?.Order < order);

    /// <summary>The length of the longest chain of messages that leads to a message.</summary>
    public int DepthOf(Delivery delivery)
    {
        // The provisional 0 ends a cycle, which two messages that stream at the same time can form.
        if (_depths.TryAdd(delivery, 0) && delivery.From != AppHop.Client)
            _depths[delivery] = 1 + InputsBefore(delivery.From, delivery.Sent?.Order ?? 0).Select(DepthOf).DefaultIfEmpty().Max();
        return _depths[delivery];
    }

    private static bool AreEnds(TraceMessage sent, TraceMessage received) =>
        (sent.Protocol, sent.GuestPort, sent.PeerPort, sent.Length, sent.Hash)
        == (received.Protocol, received.PeerPort, received.GuestPort, received.Length, received.Hash);
}
