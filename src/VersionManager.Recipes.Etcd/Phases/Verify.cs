using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Etcd.Verification;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>The verify hook of a cutover: compares this node's restored member with its source and the next member.</summary>
internal sealed class Verify(VersionPair pair)
{
    private readonly Server _source = pair.Source;
    private readonly Server _target = pair.Target;

    public void Run()
    {
        string? address = pair.Cutover.Members.SkipWhile(member => member != pair.Options.OwnAddress).ElementAtOrDefault(1);
        using Server? next = address is null ? null : Server.OfMember(pair.Options, address);
        (Contents expected, Contents actual) = (null!, null!);
        (KeyDigest? neighbour, string? unreachable) = (null, null);
        long authChanges = 0;
        // The source is read while the target elects its leader.
        Concurrently.Run(
            () =>
            {
                Metrics metrics = WaitForQuorum();
                authChanges = metrics.AuthChanges;
                Concurrently.Run(
                    () => actual = Contents.Read(_target, metrics),
                    () => unreachable = next is null ? null : Attempt.Failure(() => neighbour = ReadNeighbour(next))
                );
            },
            () => expected = Contents.Read(_source, Metrics.Of(_source))
        );
        RequireUnchangedSource(expected);

        Findings findings = Contents.Compare(_source, expected, _target, actual);
        // etcd reveals no passwords, and its older versions not even that one has changed.
        if (authChanges > 0)
            findings.Differences.Add($"a command in the guest of version {pair.To} has changed users, passwords or roles");
        if (unreachable is not null)
            findings.NotCompared.Add($"this member with {address}: {unreachable}");
        else if (neighbour is not null && findings.Differences.Count == 0)
            CompareMembers(next!, address!, neighbour, pair.Cutover.RunsInTarget ? actual.Keys : expected.Keys, findings);
        // A restore forgets deletions that a running compaction has removed, and with them their revisions.
        findings.Conclude(pair.Hook, advice: actual.Keys.Revision < expected.Keys.Revision ? "Write any key and try again." : "");
    }

    // A firewall may drop packets to the client port, and clients wait meanwhile.
    private static KeyDigest ReadNeighbour(Server next)
    {
        next.Clients.RequireOpen(TimeSpan.FromMilliseconds(500));
        return KeyDigest.Read(next);
    }

    private Metrics WaitForQuorum()
    {
        pair.StartElection();
        Attempt.Require(
            _target.BlockWrites,
            "The restored member has no quorum: its peers are unreachable, or the source's members had different revisions.",
            seconds: 15
        );
        var metrics = Metrics.Of(_target);
        // After a restart, etcd replays the end of its log. It would then accept a write that precedes the alarm in that log.
        return metrics.Writes == 0
            ? metrics
            : throw new HookException($"A command in the guest of version {pair.To} tried to write before the switch. Stop it.");
    }

    // No alarm blocks changes to users and roles, nor any change to a source with an earlier recipe.
    private void RequireUnchangedSource(Contents expected)
    {
        if ($"{Metrics.Of(_source).AuthChanges}" != pair.OwnState.ReadNote("auth-changes"))
            throw new HookException($"Users or roles of version {pair.From} changed during the copy. Try again.");
        if (_source.ReadStatus().Header.Revision != expected.Keys.Revision)
            throw new HookException($"Keys of version {pair.From} changed during the copy. Try again.");
    }

    // Each member copies its own source, so a difference between members would survive. A hook reaches only the members of its
    // own version on other nodes, which is enough: each of them is compared with the other version by its own hook.
    private void CompareMembers(Server next, string address, KeyDigest theirs, KeyDigest ours, Findings findings)
    {
        var between = new Findings();
        Server own = pair.Cutover.RunsInTarget ? _target : _source;
        KeyDigest.Compare(ours, theirs, between, () => new KeyRanges(own, ours.Revision, next, between).Compare());
        if (between.Differences.Count == 0)
            return;
        findings.Differences.AddRange(between.Differences.Select(difference => $"on {address}, {difference}"));
        findings.Conclude(
            pair.Hook,
            "The members differ from each other",
            $"If they also do in 'etcdctl endpoint hashkv --cluster', replace the wrong member of version {pair.From}."
        );
    }
}
