using System.Collections.Concurrent;
using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>
/// The datagram flows of guests that connection tracking remembers. It would send them where they went before, as long as they
/// last: those that an agreement contradicts are deleted.
/// </summary>
/// <remarks>
/// To find them, the kernel goes through the flows of the whole host, which takes milliseconds at least. So it is asked only when
/// there may be such a flow, and not at each new peer.
/// </remarks>
internal sealed class TrackedDatagrams(RouterContext context, NodeRules rules, SharedFlowDump dump, Action forgetCached)
{
    private readonly ConcurrentDictionary<uint, ImmutableArray<VersionOffer>> _offers = new();
    private RouteTable? _table;
    private volatile bool _hasEarlier;

    /// <summary>Deletes the flows of guests to ports that <paramref name="table"/> has and the one before had not. They would go
    /// on as flows to an unmanaged port do.</summary>
    public async Task FollowAsync(RouteTable table, CancellationToken cancellation)
    {
        RouteTable? before = _table;
        if (before is null)
            _hasEarlier = table.Guests.Count > 0 && OfGuests(table, TrackedFlows.Read()).Any();
        else if (
            table.Ports.Any(port =>
                port.Port.Protocol == TransportProtocol.Udp
                && before.OwnerOf(port.Port.Protocol, port.Port.Port) is null
                && before.Guests.Any(guest => guest.Application == port.Application)
            )
        )
            await ForgetAsync(TrackedFlows.Read(), (guest, flow) => IsPlain(flow) && IsManaged(guest, flow), cancellation);
        _table = table;
    }

    /// <summary>Deletes the flows to a port of the peer that is not, or no longer, that of their version.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="offers">What it offers now.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    public async Task FollowAsync(uint peer, ImmutableArray<VersionOffer> offers, CancellationToken cancellation)
    {
        if (_offers.TryGetValue(peer, out ImmutableArray<VersionOffer> before) ? before.Except(offers).Any(IsUsed) : _hasEarlier)
            await ForgetAsync(
                await dump.ReadAsync(cancellation),
                (guest, flow) =>
                    flow.Destination == peer
                    && (IsPlain(flow) ? IsManaged(guest, flow) : !offers.Any(offer => IsBy(offer, guest, flow))),
                cancellation
            );
        _offers[peer] = offers;
    }

    private async Task ForgetAsync(
        IReadOnlyList<TrackedFlow> tracked,
        Func<RouteGuest, TrackedFlow, bool> which,
        CancellationToken cancellation
    )
    {
        RouteTable table = context.Table;
        TrackedFlow[] flows = [.. OfGuests(table, tracked).Where(flow => which(table.GuestAt(flow.Source)!, flow))];
        if (flows.Length == 0)
            return;
        // From the set first: a flow that is deleted while it is in the set would be tracked anew, without a translation.
        await rules.UpdateAsync([.. flows.Select(RuleChange.NotCarried)], cancellation);
        foreach (TrackedFlow flow in flows)
            Conntrack.Forget(flow);
        forgetCached();
    }

    private bool IsUsed(VersionOffer offer) =>
        offer.Protocol == TransportProtocol.Udp
        && context.Table.Guests.Any(guest => guest.Application == offer.Application && guest.Version == offer.Version);

    private bool IsManaged(RouteGuest guest, TrackedFlow flow) =>
        context.Table.OwnerOf(TransportProtocol.Udp, flow.DestinationPort)?.Name == guest.Application;

    private static bool IsBy(VersionOffer offer, RouteGuest guest, TrackedFlow flow) =>
        offer.At == flow.AnswererPort
        && offer.Port == flow.DestinationPort
        && offer.Protocol == TransportProtocol.Udp
        && offer.Application == guest.Application
        && offer.Version == guest.Version;

    private static IEnumerable<TrackedFlow> OfGuests(RouteTable table, IReadOnlyList<TrackedFlow> tracked) =>
        tracked.Where(flow => flow.Protocol == (byte)TransportProtocol.Udp && table.GuestAt(flow.Source) is not null);

    private static bool IsPlain(TrackedFlow flow) => flow.AnswererPort == flow.DestinationPort;
}
