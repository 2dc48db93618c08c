using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Peers;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>The offload sessions and subscriptions of all peers.</summary>
internal sealed class OffloadSessions(RouterContext context, OwnOffers offers, SessionRules kernel, OffloadLog log) : IOffload
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<uint, PeerSubscription> _subscriptions = new();
    private readonly ConcurrentDictionary<OffloadSession, bool> _sessions = new();

    public IEnumerable<PeerSubscription> Subscriptions => _subscriptions.Values;

    /// <summary>The peers that have confirmed this node's offers.</summary>
    public IEnumerable<uint> Subscribers => _sessions.Keys.Where(s => s.IsOpen).Select(s => s.Peer).Distinct();

    /// <summary>Asks for an agreement with a peer, since a guest's flow goes to it. Cheap: the data path calls it.</summary>
    public void Wanted(uint peer, long now)
    {
        if (_subscriptions.TryGetValue(peer, out PeerSubscription? known) && known.IsKept)
        {
            known.Wanted(now);
            return;
        }

        PeerSubscription subscription;
        lock (_gate)
        {
            subscription = SubscriptionTo(peer);
            subscription.Wanted(now);
            if (subscription.IsKept)
                return;
            subscription.IsKept = true;
        }
        context.Background.Run(
            async cancellation =>
            {
                try
                {
                    await subscription.KeepAsync(cancellation);
                }
                finally
                {
                    lock (_gate)
                        subscription.IsKept = false;
                    RemoveUnused(subscription);
                }
            },
            error => log.Defect(Ipv4.ToAddress(peer), error)
        );
    }

    /// <summary>Keeps the subscription of a peer whose offloaded flows are in use.</summary>
    public void Touched(uint peer)
    {
        if (_subscriptions.TryGetValue(peer, out PeerSubscription? subscription))
            subscription.Wanted(Environment.TickCount64);
    }

    /// <summary>Agrees with a peer on a stream, to its end.</summary>
    public async Task ServeAsync(PeerStream stream, uint peer, bool isOpener, CancellationToken cancellation)
    {
        PeerSubscription subscription;
        OffloadSession session;
        kernel.Connected(peer);
        lock (_gate)
        {
            subscription = SubscriptionTo(peer);
            session = new OffloadSession(this, offers, kernel, context, subscription);
            _sessions[session] = true;
        }

        try
        {
            await session.RunAsync(stream, isOpener, cancellation);
        }
        finally
        {
            _sessions.TryRemove(session, out _);
            RemoveUnused(subscription);
        }
    }

    /// <summary>Takes in the IPv6 addresses of a peer that made offers.</summary>
    public async Task MetAsync(uint peer, OffloadMessage message, CancellationToken cancellation)
    {
        if (context.Ip6 is not { } ip6)
            return;
        await ip6.MetAsync(peer, message.ReadAddresses(), message.TakesIp6 == true, cancellation);
        await OpenIp6Async(cancellation, peer);
    }

    /// <summary>Lets guests open flows over IPv6 to those of some peers, or of all, that have confirmed this node's
    /// offers.</summary>
    public Task OpenIp6Async(CancellationToken cancellation, uint? peer = null) =>
        context.Ip6?.OpenAsync(Subscribers.Where(subscriber => peer is null || subscriber == peer), cancellation)
        ?? Task.CompletedTask;

    /// <summary>The agreement with a peer, which decides the path of flows to it.</summary>
    public Agreement AgreementWith(uint peer) =>
        _subscriptions.TryGetValue(peer, out PeerSubscription? subscription)
            ? subscription.Agreement
            : Agreement.None(PathReason.NoFlow);

    /// <inheritdoc cref="PeerSubscription.HasOffered"/>
    public bool HasOffered(uint peer, string application) =>
        _subscriptions.TryGetValue(peer, out PeerSubscription? subscription) && subscription.HasOffered(application);

    /// <inheritdoc/>
    public bool IsDeclinedBy(uint peer) => AgreementWith(peer).Reason == PathReason.PeerDeclines;

    /// <summary>Forgets the peers that are no longer nodes and have no session, and returns them.</summary>
    public uint[] ForgetRemovedNodes()
    {
        lock (_gate)
        {
            uint[] removed =
            [
                .. kernel.Met.Where(peer => !context.Peers.IsNode(peer)).Except(_sessions.Keys.Select(s => s.Peer)),
            ];
            foreach (uint peer in removed)
                kernel.Forget(peer);
            return removed;
        }
    }

    private PeerSubscription SubscriptionTo(uint peer) =>
        _subscriptions.GetOrAdd(peer, peer => new PeerSubscription(this, kernel, context, log, peer));

    private void RemoveUnused(PeerSubscription subscription)
    {
        lock (_gate)
        {
            if (!subscription.IsKept && !subscription.HasSession)
                _subscriptions.TryRemove(KeyValuePair.Create(subscription.Peer, subscription));
        }
    }
}
