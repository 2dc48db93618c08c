using System.Collections.Concurrent;
using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>Applies what sessions agree on to the kernel: to the elements that expire, and to tracked UDP flows.</summary>
internal sealed class SessionRules(
    RouterContext context,
    NodeRules rules,
    Func<IReadOnlyCollection<RuleChange>, CancellationToken, Task> render,
    TrackedDatagrams datagrams,
    StaleDatagrams stale,
    OffloadLog log
)
{
    private static readonly TimeSpan AliveLifetime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan SubscriberLifetime = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PeerPortLifetime = TimeSpan.FromMinutes(30);

    private readonly ConcurrentDictionary<uint, bool> _met = new();

    /// <summary>The peers that have counters in the kernel, because a session with them was open.</summary>
    public IEnumerable<uint> Met => _met.Keys;

    public bool HasMet => !_met.IsEmpty;

    public void Forget(uint peer) => _met.TryRemove(peer, out _);

    /// <inheritdoc cref="StaleDatagrams.Connected"/>
    public void Connected(uint peer) => stale.Connected(peer);

    /// <summary>Applies all elements and the given changes, in one transaction.</summary>
    public Task RefreshAsync(IReadOnlyCollection<RuleChange> also, CancellationToken cancellation) => render(also, cancellation);

    /// <summary>Makes the kernel take the flows of a subscriber that has confirmed the offers.</summary>
    public async Task SubscribedAsync(uint peer, CancellationToken cancellation)
    {
        RuleChange[] changes = [RuleChange.Subscriber(peer, SubscriberLifetime)];
        await (_met.TryAdd(peer, true) ? RefreshAsync(changes, cancellation) : rules.UpdateAsync(changes, cancellation));
        log.Subscribed(Ipv4.ToAddress(peer));
    }

    /// <summary>Makes the kernel send flows by the open offers of an agreement.</summary>
    public async Task OpenedAsync(uint peer, Agreement agreement, CancellationToken cancellation)
    {
        _met.TryAdd(peer, true);
        await RefreshAsync([RuleChange.Alive(peer, AliveLifetime), .. PeerPorts(peer, agreement)], cancellation);
        await stale.DeleteAsync(peer, agreement, cancellation);
        log.Agreed(Ipv4.ToAddress(peer), agreement.Open.Length);
        if (!agreement.Blocked.IsEmpty)
            log.PortsBlocked(Ipv4.ToAddress(peer));
    }

    /// <summary>Returns new flows to a silent peer to the daemon at once. Existing flows go on.</summary>
    public async Task LostAsync(uint peer, Exception why)
    {
        log.Lost(Ipv4.ToAddress(peer), why.Message);
        try
        {
            await RefreshAsync([RuleChange.Lost(peer)], context.Stopping.Token);
        }
#pragma warning disable CA1031 // If nft fails, the element expires.
        catch (Exception error)
#pragma warning restore CA1031
        {
            context.Log.SetsNotUpdated(error);
        }
    }

    /// <summary>Has connection tracking forget what contradicts this node's table.</summary>
    public Task FollowAsync(RouteTable table, CancellationToken cancellation) => datagrams.FollowAsync(table, cancellation);

    /// <summary>Has connection tracking forget what contradicts a peer's offers.</summary>
    public Task ForgetContradictionsAsync(uint peer, ImmutableArray<VersionOffer> offers, CancellationToken cancellation) =>
        datagrams.FollowAsync(peer, offers, cancellation);

    /// <summary>The changes that keep the elements of live sessions from expiring.</summary>
    public static IEnumerable<RuleChange> Renewals(
        IEnumerable<PeerSubscription> subscriptions,
        IEnumerable<uint> subscribers,
        bool ports
    )
    {
        foreach (PeerSubscription subscription in subscriptions.Where(s => s.Agreement.Reason == PathReason.Offloaded))
        {
            yield return RuleChange.Alive(subscription.Peer, AliveLifetime);
            if (!ports)
                continue;
            foreach (RuleChange change in PeerPorts(subscription.Peer, subscription.Agreement))
                yield return change;
        }

        foreach (uint peer in subscribers)
            yield return RuleChange.Subscriber(peer, SubscriberLifetime);
    }

    private static IEnumerable<RuleChange> PeerPorts(uint peer, Agreement agreement) =>
        from offer in agreement.Open.Concat(agreement.Blocked)
        select RuleChange.PeerPort(peer, new ManagedPort(offer.Protocol, offer.At), PeerPortLifetime);
}
