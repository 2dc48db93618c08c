using VersionManager.Contracts;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>Tells the operator which traffic takes a slower path than configured, and what to do.</summary>
internal static class FallbackWarnings
{
    private const int NamedPeers = 5;

    /// <summary>One warning for each cause.</summary>
    /// <param name="subscriptions">The offload state of each peer.</param>
    /// <param name="flowCacheFailure">Why the kernel rejected the flow cache; null if it did not.</param>
    /// <param name="hasIp6">Whether guests have IPv6.</param>
    public static IEnumerable<string> Of(IEnumerable<PeerSubscription> subscriptions, string? flowCacheFailure, bool hasIp6)
    {
        ILookup<string, uint> blocked = subscriptions.ToLookup(s => ProtocolsOf(s.Agreement.Blocked), s => s.Peer);
        foreach (IGrouping<string, uint> peers in blocked.Where(peers => peers.Key.Length > 0))
            yield return $"The {peers.Key} ports {WellKnown.FirstVersionPort}-{WellKnown.LastVersionPort} of {Names([.. peers])} "
                + "are unreachable, so traffic between guests uses the slower relay. Open these ports between the nodes, "
                + "or set \"offload\": false in vmproxy.json."
                + (hasIp6 ? " IPv6 has no relay: the applications' own ports must be open for it." : "");
        if (flowCacheFailure is not null)
            yield return $"The kernel rejected the flow cache, so clients and offloaded traffic are slower: "
                + $"{flowCacheFailure.TrimEnd('.')}. Set \"flowCache\": false in vmproxy.json to accept that.";
    }

    private static string ProtocolsOf(IEnumerable<VersionOffer> offers) =>
        string.Join(
            " and ",
            offers.Select(offer => offer.Protocol).Distinct().Order().Select(p => p.ToString().ToUpperInvariant())
        );

    private static string Names(uint[] peers) =>
        string.Join(", ", peers.Order().Take(NamedPeers).Select(Ipv4.ToText))
        + (peers.Length > NamedPeers ? $" and {peers.Length - NamedPeers} more nodes" : "");
}
