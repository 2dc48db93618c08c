using VersionManager.Contracts.Tracing;

namespace VersionManager.Fleet.Tracing;

/// <summary>Finds the reasons why a trace cannot support a verdict. Each method returns the first, or null.</summary>
internal sealed class TraceDoubts(IReadOnlyList<TracedRoute> routes, IReadOnlyList<HopPair> hops, bool isNormalized)
{
    /// <summary>Why a differing output may not be its sender's doing.</summary>
    /// <param name="output">The output.</param>
    /// <param name="inputs">The inputs that preceded it.</param>
    public string? OfBlame(HopPair output, IEnumerable<HopPair> inputs) =>
        First(routes, route => OfGaps(route, output.From, output.In(route)?.Delivery.Sent?.Order ?? 0))
        ?? First(routes.Where(route => output.In(route) is null), route => OfAbsence(route, output))
        ?? First(SidesOf(hops).Where(side => side.Delivery is { Sent: null } lost && lost.From == output.From), OfDelivery)
        ?? First(SidesOf([output, .. inputs]), OfSharing)
        ?? OfTruncation(output);

    /// <summary>Why the trace may lack a part of the route.</summary>
    public string? OfRoute() =>
        First(routes, route => First(NodesOf(route), node => OfNode(route, node)))
        ?? First(routes, route => First(NodesOf(route), node => OfGaps(route, node, LastOutput(route, node))))
        ?? First(SidesOf(hops), OfDelivery);

    private static string? First<T>(IEnumerable<T> items, Func<T, string?> doubt) =>
        items.Select(doubt).FirstOrDefault(reason => reason is not null);

    private static IEnumerable<HopSide> SidesOf(IEnumerable<HopPair> pairs) => pairs.SelectMany(pair => pair.Sides);

    private static IEnumerable<string> NodesOf(TracedRoute route) =>
        route
            .Deliveries.SelectMany(delivery => new[] { delivery.From, delivery.To })
            .Distinct()
            .Where(node => node != AppHop.Client);

    private static long LastOutput(TracedRoute route, string node) =>
        route.Deliveries.Where(delivery => delivery.From == node).Max(delivery => delivery.Sent?.Order) ?? 0;

    private static string? OfNode(TracedRoute route, string node) =>
        !route.IsTraced(node) ? $"The route includes {node}, which was not traced. Add that node to -Node."
        : route.At(node) is null ? $"{node} is on the route, but does not run {route.Version}."
        : null;

    private static string? OfDelivery(HopSide side) =>
        side.Delivery.IsComplete
            ? null
            : $"The two ends do not agree on a message of {side.Route.Version} from {side.Delivery.From} to {side.Delivery.To}. "
                + "It was lost, is still under way, or crossed another on its connection.";

    // A message that is missing may have been attempted, or sent where the trace does not reach.
    private static string? OfAbsence(TracedRoute route, HopPair output) =>
        output.To == AppHop.Client
            ? null
            : OfNode(route, output.To)
                ?? First(
                    (route.At(output.From)?.Gaps ?? []).Where(gap =>
                        gap.Kind is TraceGapKind.OpenConnection or TraceGapKind.FailedConnection
                        && route.NameOf(gap.Peer) == output.To
                    ),
                    gap => Describe(route, output.From, gap)
                );

    private string? OfGaps(TracedRoute route, string node, long before) =>
        First((route.At(node)?.Gaps ?? []).Where(gap => Matters(route, node, gap, before)), gap => Describe(route, node, gap));

    // Where the probe's own messages were seen, other traffic with the same peer is background.
    private bool Matters(TracedRoute route, string node, TraceGap gap, long before)
    {
        string peer = route.NameOf(gap.Peer);
        bool isSeen = route.Deliveries.Any(seen => (seen.From, seen.To) == (node, peer) || (seen.From, seen.To) == (peer, node));
        return gap.Kind switch
        {
            TraceGapKind.OpenConnection => !isSeen,
            TraceGapKind.FailedConnection => !isSeen && route.IsTraced(peer),
            TraceGapKind.OffloadedDatagrams => !route.IsTraced(peer),
            TraceGapKind.Exchange => gap.Order < before && !hops.Any(hop => hop.From == peer && hop.To == node),
            _ => true,
        };
    }

    private static string Describe(TracedRoute route, string node, TraceGap gap)
    {
        string guest = $"{route.Version} on {node}",
            peer = route.NameOf(gap.Peer);
        return gap.Kind switch
        {
            TraceGapKind.OpenConnection =>
                $"{guest} has an offloaded connection with {peer} that was open before the trace. The probe may have used it.",
            TraceGapKind.FailedConnection => $"A connection between {guest} and {peer} failed.",
            TraceGapKind.OffloadedDatagrams => $"{guest} gets offloaded datagrams from {peer}. Add that node to -Node.",
            TraceGapKind.Exchange => $"While it handled the probe, {guest} exchanged messages without the marker with {peer}. "
                + "The marker must be in every request.",
            TraceGapKind.Ip6 => $"{guest} has IPv6, which bypasses the relay.",
            _ => $"The trace of {guest} is incomplete: there was too much traffic, or messages with the marker kept coming.",
        };
    }

    // -Normalize can cut the probe out of a message that has the marker. Without the marker it may be another's message.
    private string? OfSharing(HopSide side) =>
        !side.Delivery.IsShared || side.IsHttp || (isNormalized && side.Delivery.Record.HasMarker)
            ? null
            : $"A message of {side.Route.Version} from {side.Delivery.From} to {side.Delivery.To} shares its flow with other "
                + "traffic, so its bytes may not all be the probe's.";

    private string? OfTruncation(HopPair output)
    {
        if (output is not { Baseline: { } one, Compared: { } other } || !output.Sides.Any(side => side.Message.IsTruncated))
            return null;
        bool startsDiffer =
            one.Content.AsSpan().CommonPrefixLength(other.Content) < Math.Min(one.Content.Length, other.Content.Length);
        return !isNormalized && (startsDiffer || !one.IsHttp)
            ? null
            : $"The message from {output.From} to {output.To} is longer than the {TraceMessage.MaximalData / 1024} KiB that a "
                + "trace captures, so it cannot be normalized.";
    }
}
