using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>
/// Copies into a shadow. Clients keep writing, so the snapshots of the source's members all differ and cannot form one cluster.
/// The coordinator therefore restores its snapshot as a single member without clients, the seed. In the pre-copy every member
/// saves a snapshot of the seed, and in the final copy it restores that one.
/// </summary>
internal sealed class ShadowCopy(VersionPair pair)
{
    // No pause limit applies, and a large database takes long to open.
    private const int Seconds = 300;
    private readonly Options _options = pair.Options;
    private readonly StateFolder _state = pair.OwnState;

    public void Run()
    {
        if (pair.Hook["VM_PHASE"] == "final")
        {
            RestoreSeed();
            return;
        }
        string coordinator = pair.Hook.Require("VM_COORDINATOR");
        if (coordinator == _options.OwnAddress)
            StartSeed();
        FetchSeed(coordinator == _options.OwnAddress ? Options.Loopback : coordinator);
    }

    public void Verify()
    {
        pair.StartElection();
        const string Failure = "The restored member has no quorum: its peers are unreachable, or restored other data.";
        Attempt.Require(pair.Target.Barrier, Failure, seconds: 60);
        long[] seed = [.. _state.Read("seed").Split(' ')[..2].Select(long.Parse)];
        RequireKeys(seed[0], seed[1]);
    }

    private void StartSeed()
    {
        pair.Hook.Begin(0, "restoring a snapshot on the leading node");
        (long revision, long keys) = pair.Source.CountKeys(0, Seconds);
        Snapshots.Save(pair.Source, _state["incoming.db"]);
        // An expiring lease would change the seed between the members' snapshots.
        _state.Control.Request("hold-leases", _options.EncodeCredentials());
        Install("incoming.db", Membership.OfSeed(_options), "seed", pair.Target.Barrier);
        _state.RemoveLeftovers();
        RequireKeys(revision, keys);
    }

    private void FetchSeed(string host)
    {
        pair.Hook.Begin(0.5, "fetching the snapshot from the leading node");
        using var seed = new Server(_options, host);
        for (bool isSeed = false; !isSeed; Thread.Sleep(200))
        {
            void Ask() => isSeed = seed.ListPeers() is [(_, Options.Loopback)];
            Attempt.Require(Ask, "Its shadow does not respond.", Seconds);
        }
        Attempt.Require(seed.Barrier, "Its shadow does not respond.", Seconds);
        string contents = seed.ReadFingerprint();
        (long revision, long keys) = seed.CountKeys(0, Seconds);
        Snapshots.Save(seed, _state["seed.db"]);
        if (seed.ReadFingerprint() != contents)
            throw new HookException("A lease expired in its shadow. Try again.");
        _state.Write("seed", $"{revision} {keys} {contents}");
    }

    private void RestoreSeed()
    {
        Membership members = SourceCheck.Run(pair);
        pair.Hook.Progress(0, "restoring a snapshot");
        // A cutover may need this snapshot during the pause, so it belongs in the estimate.
        Snapshots.Save(pair.Source, _state["incoming.db"]);
        _state.RemoveLeftovers();
        Install("seed.db", members, _state.Read("seed"), pair.Target.RequireRunning);
    }

    private void Install(string snapshot, Membership members, string contents, Action probe)
    {
        new Restore(_options, _state, pair.Cutover.Id).FromFile(snapshot, members, contents);
        _state.Control.Request("install");
        Attempt.Require(probe, $"Version {pair.To} did not start with the restored data. See its log.", Seconds);
    }

    private void RequireKeys(long revision, long expected)
    {
        long keys = expected;
        string? cause = Attempt.Failure(() => keys = pair.Target.CountKeys(revision, Seconds).Keys);
        // A client may have compacted the source just before its snapshot. The restore has still verified the checksum.
        if (cause?.Contains("has been compacted") == false)
            throw new HookException($"Cannot read revision {revision} of the copy: {cause}");
        if (keys != expected)
            throw new HookException($"The copy has {keys} keys at revision {revision}, but the source had {expected}.");
    }
}
