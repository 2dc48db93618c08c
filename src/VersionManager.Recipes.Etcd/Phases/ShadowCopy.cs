using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Etcd.Verification;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Etcd.Phases;

/// <summary>
/// Copies into a shadow. Clients keep writing, so the snapshots of the source's members all differ and cannot form one cluster.
/// The coordinator therefore restores its snapshot as a single member without clients, the seed. In the pre-copy every member
/// saves a snapshot of the seed and compares the seed with its own source. In the final copy it restores that snapshot.
/// </summary>
internal sealed class ShadowCopy(VersionPair pair)
{
    // No pause limit applies, and a large database takes long to open.
    private const int Seconds = 300;
    private readonly Options _options = pair.Options;
    private readonly StateFolder _state = pair.OwnState;

    public void Precopy()
    {
        string coordinator = pair.Hook.Require("VM_COORDINATOR");
        bool isCoordinator = coordinator == _options.OwnAddress;
        (Catalog Before, Catalog After)? source = isCoordinator ? StartSeed() : null;
        using var seed = new Server(_options, isCoordinator ? Options.Loopback : coordinator);
        Contents contents = FetchSeed(seed);

        // Not in the verify hook, whose time counts towards the estimate of the pause.
        pair.Hook.Begin(0.05, "comparing the keys");
        var findings = new Findings();
        var meter = new CopyMeter(pair.Hook, contents.Bytes, _options.VerifyRate, () => { }, TimeProvider.System);
        new KeyRanges(pair.Source, contents.Keys.Revision, seed, findings).Compare(bytes => Thread.Sleep(meter.Add(bytes)));
        if (source is (Catalog before, Catalog after))
        {
            Catalog.Compare(before, after, contents.Catalog, findings);
            findings.Method += "; leases, users and roles";
        }
        findings.NotCompared.Add("the history of keys: a hash would delay the source's writes");
        findings.Conclude(pair.Hook);
    }

    public void RestoreSeed()
    {
        Membership members = SourceCheck.Run(pair);
        pair.Hook.Progress(0, "restoring a snapshot");
        // A cutover may need this snapshot during the pause, so it belongs in the estimate.
        Snapshots.Save(pair.Source, _state["incoming.db"]);
        _state.RemoveLeftovers();
        Install("seed.db", members, _state.Read("seed"), pair.Target.RequireRunning);
    }

    /// <summary>Compares this member with the seed, which the pre-copy has compared with the source.</summary>
    public void Verify()
    {
        pair.StartElection();
        const string Failure = "The restored member has no quorum: its peers are unreachable, or restored other data.";
        Attempt.Require(pair.Target.Barrier, Failure, seconds: 60);
        var actual = Contents.Read(pair.Target, Metrics.Of(pair.Target));
        Contents.Compare(pair.Source, Contents.FromJson(_state.Read("seed.json")), pair.Target, actual).Conclude(pair.Hook);
    }

    // Returns the source's catalog before and after its snapshot.
    private (Catalog, Catalog) StartSeed()
    {
        pair.Hook.Begin(0, "restoring a snapshot on the leading node");
        var before = Catalog.Read(pair.Source, Metrics.Of(pair.Source));
        Snapshots.Save(pair.Source, _state["incoming.db"]);
        var after = Catalog.Read(pair.Source, Metrics.Of(pair.Source));
        Install("incoming.db", Membership.OfSeed(_options), "seed", pair.Target.Barrier);
        _state.RemoveLeftovers();
        return (before, after);
    }

    private Contents FetchSeed(Server seed)
    {
        pair.Hook.Begin(0.03, "fetching the snapshot from the leading node");
        for (bool isSeed = false; !isSeed; Thread.Sleep(200))
        {
            void Ask() => isSeed = seed.ListPeers() is [(_, Options.Loopback)];
            Attempt.Require(Ask, "Its shadow does not respond.", Seconds);
        }
        Attempt.Require(seed.Barrier, "Its shadow does not respond.", Seconds);
        string fingerprint = seed.ReadFingerprint();
        var contents = Contents.Read(seed, Metrics.Of(seed));
        Snapshots.Save(seed, _state["seed.db"]);
        if (seed.ReadFingerprint() != fingerprint)
            throw new HookException("A lease expired in its shadow. Try again.");
        _state.Write("seed", fingerprint);
        _state.Write("seed.json", contents.ToJson());
        return contents;
    }

    private void Install(string snapshot, Membership members, string contents, Action probe)
    {
        // An expiring lease would change the copy before it has been compared.
        _state.Control.Request("hold-leases", _options.EncodeCredentials());
        new Restore(_options, _state, pair.Cutover.Id).FromFile(snapshot, members, contents);
        _state.Control.Request("install");
        Attempt.Require(probe, $"Version {pair.To} did not start with the restored data. See its log.", Seconds);
    }
}
