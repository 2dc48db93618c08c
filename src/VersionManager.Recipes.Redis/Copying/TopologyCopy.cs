using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>
/// Gives the target the source's place. Each version reaches only itself, so the same addresses lead to the target's own peers.
/// </summary>
internal sealed class TopologyCopy(ServerPair servers, Topology topology)
{
    private readonly Server _target = servers.Target;

    public void Run()
    {
        new CopyTarget(servers).Prepare();
        if (topology.Nodes.Count > 0)
            Join();
        else
        {
            (string host, string port) = topology.IsReplica ? topology.Primary : ("NO", "ONE");
            _target.Call("REPLICAOF", host, port);
            _target.State.Send(Request.TrackRole);
        }
        _target.Override("repl-diskless-sync-delay", "0");
        if (topology.SentinelState.Length > 0)
            _target.State.Send(Request.TrySentinel, topology.SentinelState);
        servers.Hook.Progress(0, "waiting for the target's replicas and peers");
        // The other members may still be saving their previous data.
        AwaitPlace(TimeSpan.FromSeconds(60) + TimeSpan.FromMilliseconds(servers.Source.Info.CopyMilliseconds), interval: 50);
        _target.AwaitRewrite();
    }

    /// <summary>A target that has restarted is back on its previous data, and in its previous place.</summary>
    public void AssertKept()
    {
        if (Files.ReadOrEmpty(_target.State.CopyId) != servers.Options.Cutover.Id)
            throw new HookException($"The copy was interrupted by a restart of {_target.Label}.");
    }

    public void Finish()
    {
        AwaitPlace(TimeSpan.FromMilliseconds(servers.MaxPause / 2), interval: 1);
        if (topology.SentinelState.Length > 0)
            _target.State.Send(Request.SetSentinel, topology.SentinelState);
    }

    private void Join()
    {
        string nodes = string.Concat(topology.Nodes.Select(node => node.Format(_target.Info.Series >= 702)));
        string epoch = servers.Source.ClusterInfo()["cluster_current_epoch"];
        _target.State.Send(Request.Join, $"{nodes}vars currentEpoch {epoch} lastVoteEpoch {epoch}\n");
        _target.Connect().WaitWhile(info => info.IsLoading);
        // A primary that is busy with the copy must stay the primary.
        _target.Override("cluster-replica-no-failover", "yes");
        _target.Override("cluster-allow-replica-migration", "no");
    }

    private void AwaitPlace(TimeSpan timeout, int interval)
    {
        long limit = _target.Refresh().Number("sync_full") + 5 * topology.Followers;
        for (var idle = Stopwatch.StartNew(); FindDifference(_target.Refresh()) is string difference; Thread.Sleep(interval))
        {
            topology.AssertUnchanged();
            Info info = _target.Info;
            if (
                info.IsLoading
                || info.Has("master_sync_in_progress")
                || info.Replicas.Any(replica => replica["state"] != "online")
            )
                idle.Restart();
            if (idle.Elapsed > timeout || (topology.Followers > 0 && info.Number("sync_full") > limit))
                throw new HookException($"In {_target.Label}, {difference}. Check its logs, disks, masterauth and TLS.");
        }
    }

    private string? FindDifference(Info info)
    {
        if (info.IsPrimary == topology.IsReplica || (topology.IsReplica && !info.IsLinked))
            return "the server does not replicate as the source does";
        if (info.Replicas.Count(replica => replica["state"] == "online") < topology.Followers)
            return $"fewer than {topology.Followers} replicas are in sync";
        if (topology.Nodes.Count == 0)
            return null;
        List<ClusterNode> nodes = Topology.NodesOf(_target);
        bool isSame = nodes
            .Select(node => (node.Place, node.IsHealthy))
            .SequenceEqual(topology.Nodes.Select(node => (node.Place, node.IsHealthy)));
        return isSame && _target.ClusterInfo()["cluster_state"] == "ok" ? null : "the cluster has not formed with the same slots";
    }
}
