using System.Net.Sockets;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Routing.Offload;
using VersionManager.DataPath.Rules;
using VersionManager.DataPath.Tracing;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath;

/// <summary>Turns the traces of guests on and off, and keeps their flows in the relay meanwhile.</summary>
public sealed class RelayTracer
{
    private readonly Lock _lock = new();
    private readonly RouterContext _context;
    private readonly NodeRules _rules;
    private readonly OffloadPlane? _offload;

    internal RelayTracer(RouterContext context, NodeRules rules, OffloadPlane? offload) =>
        (_context, _rules, _offload) = (context, rules, offload);

    /// <summary>The node's IPv4 addresses, beginning with the one by which peers know it.</summary>
    public IReadOnlyList<string> Addresses =>
        [
            .. HostSockets
                .Addresses()
                .Where(address => address.AddressFamily == AddressFamily.InterNetwork)
                .Prepend(_context.Options.AdvertisedAddress ?? _context.Options.NodeAddress)
                .Select(address => address.ToString())
                .Distinct(),
        ];

    /// <summary>Begins to record what the relay carries for a guest; null if the guest does not take flows from peers.</summary>
    public GuestTrace? Begin(ReleaseKey key, string marker)
    {
        if (_context.Table.GuestOf(key) is not { Ready: true })
            return null;
        var trace = new GuestTrace(key, Encoding.UTF8.GetBytes(marker));
        lock (_lock)
            _context.Traces = new TracedGuests([.. _context.Traces?.All ?? [], trace]);
        return trace;
    }

    /// <summary>
    /// Sends the traced guests' new connections and all their datagrams to the relay. Connection tracking keeps its entries, so
    /// responses that are under way still arrive. A peer that is not traced yet offloads its UDP flows again at once, so call
    /// this a second time when all nodes are traced.
    /// </summary>
    /// <returns>For each trace, the flows that may still bypass the relay.</returns>
    public async Task<ILookup<GuestTrace, TraceGap>> DivertAsync(IReadOnlyList<GuestTrace> traces, CancellationToken cancellation)
    {
        List<(GuestTrace Trace, TraceGap Gap)> gaps = [];
        if (_offload is null)
            return gaps.ToLookup(found => found.Trace, found => found.Gap);
        await _offload.RefreshAsync([], cancellation);
        IReadOnlyList<TrackedFlow> offloaded = [.. TrackedFlows.Read().Where(flow => flow.DestinationPort != flow.AnswererPort)];
        var cached = _offload.Cache?.CountStreams().Where(open => !open.IsPlain).ToLookup(open => open.Link);
        List<RuleChange> changes = [];
        foreach (GuestTrace trace in traces)
        {
            if (_context.Table.GuestOf(trace.Key) is not { } guest)
                continue;
            if (guest.HasIp6)
                gaps.Add((trace, new TraceGap(TraceGapKind.Ip6)));
            foreach (var open in cached?[_context.Options.LinkOf(guest)] ?? [])
                Add(trace, TraceGapKind.OpenConnection, open.Peer);
            foreach (TrackedFlow flow in offloaded.Where(flow => flow.Source == guest.Address || flow.Answerer == guest.Address))
            {
                bool isOwn = flow.Source == guest.Address;
                if (flow.IsOpenStream)
                    Add(trace, TraceGapKind.OpenConnection, isOwn ? flow.Destination : flow.Source);
                if (flow.Protocol != (byte)TransportProtocol.Udp)
                    continue;
                changes.AddRange(Withdrawals(flow, isOwn));
                if (!isOwn)
                    Add(trace, TraceGapKind.OffloadedDatagrams, flow.Source);
            }
        }
        if (changes.Count > 0)
        {
            await _rules.UpdateAsync(changes, cancellation);
            _offload.Cache?.Forget();
        }
        return gaps.Distinct().ToLookup(found => found.Trace, found => found.Gap);

        void Add(GuestTrace trace, TraceGapKind kind, uint peer)
        {
            if (_context.Peers.IsNode(peer))
                gaps.Add((trace, new TraceGap(kind, Ipv4.ToAddress(peer).ToString())));
        }
    }

    /// <summary>What a trace has recorded; null if its guest has stopped.</summary>
    public VersionTrace? Read(GuestTrace trace) =>
        _context.Table.GuestOf(trace.Key) is { Ready: true } ? trace.Read(_context.Peers.IsNode) : null;

    /// <summary>Discards traces at once. Their guests' flows return to offload in the background.</summary>
    public void End(IReadOnlyList<GuestTrace> traces)
    {
        lock (_lock)
        {
            GuestTrace[] left = [.. (_context.Traces?.All ?? []).Except(traces)];
            _context.Traces = left.Length == 0 ? null : new TracedGuests(left);
        }
        foreach (GuestTrace trace in traces)
            trace.End();
        // If nft fails, the flows stay in the relay until the rules next change.
        if (_offload is { } offload)
            _context.Background.Run(cancellation => offload.RefreshAsync([], cancellation), _context.Log.SetsNotUpdated);
    }

    // What a guest sends back to a managed port is listed as its own flow too, though it is tracked only as a reply.
    private static RuleChange[] Withdrawals(TrackedFlow flow, bool isOwn) =>
        isOwn
            ? [RuleChange.NotCarried(flow)]
            :
            [
                RuleChange.NotInbound(flow),
                RuleChange.NotCarried(
                    flow with
                    {
                        Source = flow.Answerer,
                        SourcePort = flow.AnswererPort,
                        Destination = flow.Source,
                        DestinationPort = flow.SourcePort,
                    }
                ),
            ];

    /// <summary>The elements without the traced guests' permission to bypass the relay. Their translations stay, for packets
    /// that have passed that check already.</summary>
    internal OffloadElements Restrict(OffloadElements elements, RouteTable table) =>
        _context.Traces is { } traces
            ? elements with
            {
                Carried = elements
                    .Carried.Where(flows => table.GuestAt(flows.Guest) is not { } guest || traces.Of(guest) is null)
                    .ToHashSet(),
            }
            : elements;
}
