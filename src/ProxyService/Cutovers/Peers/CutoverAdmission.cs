using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Signing;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Peers;

/// <summary>Checks that an operator signed what moves or fences this node's clients, if the node requires that.</summary>
internal sealed class CutoverAdmission(
    OwnAddress self,
    VersionTable versions,
    ReleaseStore store,
    CutoverObstacles obstacles,
    TrustedOperators operators,
    IgnoredRecords ignored,
    TimeProvider clock
)
{
    /// <summary>Admits an operator's cutover.</summary>
    /// <exception cref="RefusalException">Its signature is missing, invalid or expired.</exception>
    public async Task AdmitAsync(string application, Cutover cutover, CancellationToken cancellation)
    {
        SignedStatement statement = StatementOf(application, cutover);
        await operators.RequireAsync(statement, cancellation);
        // An abort does not advance the generation, so only time invalidates the signature of an aborted cutover.
        if (operators.AreRequired && cutover.Signature!.Expires < clock.GetUtcNow().ToUnixTimeSeconds())
            throw new RefusalException(
                ProblemCode.RecordUntrusted,
                $"The signature of {statement.Subject} has expired.",
                "Check the clocks of the node and the operator's machine, and run the command again."
            );
    }

    /// <summary>Admits a cutover that a peer coordinates.</summary>
    /// <exception cref="RefusalException">Neither an operator nor the release authorizes it.</exception>
    public async Task AdmitProposalAsync(string application, Cutover cutover, CancellationToken cancellation)
    {
        if (!operators.AreRequired || IsAuthorizedByRelease(application, cutover))
            return;
        try
        {
            await AdmitAsync(application, cutover, cancellation);
        }
        catch (RefusalException fault)
        {
            Report(application, cutover.Coordinator, fault);
            throw;
        }
    }

    /// <summary>Whether a peer's traffic record may be applied. Otherwise it has been reported.</summary>
    public async Task<bool> AdmitsRecordAsync(
        string application,
        string address,
        PeerTraffic peer,
        CancellationToken cancellation
    )
    {
        TrafficRecord record = versions.View.TrafficOf(application);
        // A node that is new or excluded has no clients to lose, and must catch up with cutovers that nobody signed.
        if (!operators.AreRequired || record.Active is null || record.NeedsOperator)
            return true;
        foreach (SignedStatement statement in NeededFor(application, record, peer))
        {
            if (await operators.FindFaultAsync(statement, cancellation) is not { } fault)
                continue;
            Report(application, address, fault);
            return false;
        }
        return true;
    }

    private IEnumerable<SignedStatement> NeededFor(string application, TrafficRecord record, PeerTraffic peer)
    {
        bool isAhead = peer.Cluster.Generation > record.Cluster.Generation;
        if (peer.Active is not null && isAhead && !TookPart(record, peer) && !JoinsLate(record, peer))
        {
            yield return peer.Cluster.Proof is { } proof && Proves(proof, record, peer)
                ? StatementOf(application, proof)
                : Unsigned(application, peer.Active);
            if (peer.Cluster.Excluded.Contains(self.Value))
                yield break;
        }
        if (peer.Cluster.Generation >= record.Cluster.Generation && peer.Pending?.Cutover is { } pending && Excludes(pending))
        {
            yield return pending.Generation == peer.Cluster.Generation + 1
                ? StatementOf(application, pending)
                : Unsigned(application, pending.To);
        }
    }

    // This node checked the cutover when it joined, and now only learns the decision.
    private static bool TookPart(TrafficRecord record, PeerTraffic peer) =>
        (record.Pending?.Cutover ?? record.Last?.Cutover) is { } own
        && (own.Id, own.To, own.Generation) == (peer.Cluster.DecidedBy, peer.Active, peer.Cluster.Generation);

    // A node that started with the cluster's active version only learns the generation, which moves no client.
    private static bool JoinsLate(TrafficRecord record, PeerTraffic peer) =>
        record.Cluster.Generation == 0 && peer.Active == record.Active && peer.Cluster.Excluded.Count == 0;

    // Automatic cutovers may have followed the one that excluded this node.
    private bool Proves(Cutover proof, TrafficRecord record, PeerTraffic peer) =>
        proof.Generation > record.Cluster.Generation
        && proof.Excluded.SequenceEqual(peer.Cluster.Excluded)
        && (Excludes(proof) || (proof.Generation == peer.Cluster.Generation && proof.To == peer.Active));

    private bool Excludes(Cutover cutover) => cutover.Excluded.Contains(self.Value);

    // Exactly the cutover that this node would start by itself if it were the first member.
    private bool IsAuthorizedByRelease(string application, Cutover cutover)
    {
        TrafficRecord record = versions.View.TrafficOf(application);
        var target = new ReleaseKey(application, cutover.To);
        return cutover is { IsAutomatic: true, CopiesData: true, Rejoins: false, CopyOnly: false, Signature: null, Accept: null }
            && !record.NeedsOperator
            && record.Awaits(cutover.To)
            && cutover.Excluded.SequenceEqual(record.Cluster.Excluded)
            && !record.Cluster.Members.Except(cutover.Members).Any()
            && store.Find(target)?.Manifest is { } manifest
            && cutover.MaxPauseMilliseconds
                == (manifest.Migration?.MaxPauseMilliseconds ?? ReleaseMigration.DefaultMaxPauseMilliseconds)
            && obstacles.FindObstacle(target, record) is null;
    }

    private SignedStatement StatementOf(string application, Cutover cutover) =>
        cutover.Signature is { } signature
            ? new(
                application,
                Subject(application, cutover.To),
                cutover.ToPlan(versions.View.TrafficOf(application)).Statement(application, signature.Expires),
                signature.Value ?? ""
            )
            : Unsigned(application, cutover.To);

    private static SignedStatement Unsigned(string application, Version target) =>
        new(application, Subject(application, target), Text: "", Signature: null);

    private static string Subject(string application, Version target) => $"the cutover of {application} to {target}";

    private void Report(string application, string peer, RefusalException fault)
    {
        long generation = Generation();
        ignored.Add(peer, fault, () => Generation() == generation);

        long Generation() => versions.View.TrafficOf(application).Cluster.Generation;
    }
}
