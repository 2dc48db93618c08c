namespace VersionManager.ProxyService.Traffic;

/// <summary>What a member concludes from the records of other members.</summary>
internal static class ClusterRules
{
    /// <summary>Learns members, and decisions that this node missed.</summary>
    public static TrafficRecord Hear(TrafficRecord record, TrafficEvent.PeerHeard heard, VersionFacts versions)
    {
        PeerTraffic peer = heard.Peer;
        bool isMember = record.Active is not null || versions.Wanted.Count > 0;
        if (!isMember || !peer.IsMember || !(record.IsClustered || peer.IsClustered))
            return record;
        TrafficRecord next = record;
        if (IsAhead(peer, record, versions))
            next = Adopt(record, heard, versions);
        else if (record.Pending is { } pending && AbortReason(record, pending, heard) is { } reason)
            next = CutoverRules.Abort(record, pending, reason);
        if (peer.Cluster.Generation != next.Cluster.Generation)
            return next;
        next = next with { Cluster = next.Cluster.With([heard.Self, heard.Address, .. peer.Cluster.Members]) };
        return Excludes(peer, heard.Self) && !next.NeedsOperator
            ? next with
            {
                Standing = Standing.Suspended,
                Epoch = next.Epoch + 1,
            }
            : next;
    }

    /// <summary>Admits clients once a majority has shown that the cluster did not switch without this node.</summary>
    public static TrafficRecord Confirm(TrafficRecord record, TrafficEvent.Polled poll, VersionFacts versions)
    {
        if (record.Standing is not (Standing.Unconfirmed or Standing.Suspended) || record.Epoch != poll.Epoch)
            return record;
        IEnumerable<string> agreeing = poll.Peers.Where(peer => Agrees(record, poll.Self, peer.Value)).Select(peer => peer.Key);
        if (!record.Cluster.HasMajority(agreeing.Append(poll.Self)))
            return record;
        if (record.Active is not null)
            return record with { Standing = Standing.Confirmed };
        // A new cluster starts with its lowest version, so that members that already have two choose the same.
        Version? first = poll
            .Peers.Values.SelectMany(peer => peer.Wanted)
            .Concat(versions.Wanted)
            .Where(version => !versions.HasTombstone(version) && !record.Stale.Contains(version))
            .Min();
        return first is not null && versions.Wanted.Contains(first)
            ? ExclusiveRules.Activate(record, first, versions) with
            {
                Standing = Standing.Confirmed,
            }
            : record;
    }

    private static bool Agrees(TrafficRecord record, string self, PeerTraffic peer) =>
        peer.IsReliable
        && (peer.Active is null || peer.Cluster.Generation <= record.Cluster.Generation)
        && !Excludes(peer, self)
        && (peer.Pending is not { IsInDoubt: true } || peer.Pending.Cutover.Id == record.Pending?.Cutover.Id);

    private static bool Excludes(PeerTraffic peer, string self) => peer.Pending?.Cutover.Excluded.Contains(self) == true;

    private static bool IsAhead(PeerTraffic peer, TrafficRecord record, VersionFacts versions) =>
        peer.Active is { } active
        && (
            record.Active is null
                ? peer.Pending is null && !versions.HasTombstone(active)
                : peer.Cluster.Generation > record.Cluster.Generation
        );

    private static TrafficRecord Adopt(TrafficRecord record, TrafficEvent.PeerHeard heard, VersionFacts versions)
    {
        PeerTraffic peer = heard.Peer;
        // The last one counts too: an operator may have committed it while this node, its coordinator, was down.
        if (
            (record.Pending?.Cutover ?? record.Last?.Cutover) is { } cutover
            && cutover.Id == peer.Cluster.DecidedBy
            && cutover.To == peer.Active
        )
            return CutoverRules.Commit(record, cutover, versions);
        TrafficRecord next = record.Pending is { } pending
            ? CutoverRules.Abort(record, pending, "The cluster went on without this node.")
            : record;
        bool missedCopy =
            record.NeedsOperator
            || peer.Cluster.Excluded.Contains(heard.Self)
            || (record.Active is not null && record.Active != peer.Active);
        return ExclusiveRules.Activate(next, peer.Active!, versions) with
        {
            Generation = Math.Max(record.Generation, peer.Cluster.Generation),
            Cluster = peer.Cluster.Generation > record.Cluster.Generation ? peer.Cluster : record.Cluster,
            Standing = missedCopy ? Standing.Excluded : next.Standing,
            LastServed = missedCopy && !record.NeedsOperator ? record.Active : record.LastServed,
        };
    }

    private static string? AbortReason(TrafficRecord record, PendingCutover pending, TrafficEvent.PeerHeard heard)
    {
        (Cutover cutover, PeerTraffic peer) = (pending.Cutover, heard.Peer);
        if (peer.Cluster.Generation != record.Cluster.Generation || !cutover.Members.Contains(heard.Address))
            return null;
        if (peer.Last is { Failure: { } failure } && peer.Last.Cutover.Id == cutover.Id)
            return failure;
        // The coordinator joins first, and all members join before one prepares. If such a peer has left, it has aborted.
        bool hadJoined = heard.Asked?.Cutover.Id == cutover.Id && (heard.Asked.IsInDoubt || heard.Address == cutover.Coordinator);
        return hadJoined && peer is { IsReliable: true, Last: not null } && peer.Pending?.Cutover.Id != cutover.Id
            ? $"{heard.Address} has aborted it."
            : null;
    }
}
