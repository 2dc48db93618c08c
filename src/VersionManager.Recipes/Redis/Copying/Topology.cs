using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>The source's place among replicas, Sentinels or Cluster nodes, at the start of a hook.</summary>
internal sealed class Topology
{
    private readonly ServerPair _servers;
    private readonly Options _options;
    private readonly Server _source;
    private readonly Info _info;
    private readonly List<Info> _replicas;

    public Topology(ServerPair servers)
    {
        (_servers, _options, _source, _info) = (servers, servers.Options, servers.Source, servers.Source.Info);
        // Other versions and shadows on this node.
        string local = _options.Link[..(_options.Link.LastIndexOf('.') + 1)];
        _replicas = [.. _info.Replicas.Where(replica => !replica["ip"].StartsWith(local, StringComparison.Ordinal))];
        // A primary lists a replica without power until repl-timeout.
        _replicas.RemoveAll(replica => replica.Number("lag") > 1 && Members.IsExcluded(_options, replica["ip"]));
        // Until then, it lists one that has come back twice.
        _replicas = [.. _replicas.DistinctBy(replica => (replica["ip"], replica["port"]))];
        Nodes = NodesOf(_source);
        SentinelState = Files.ReadOrEmpty(_source.State.Sentinel);
    }

    /// <summary>Empty without Cluster.</summary>
    public List<ClusterNode> Nodes { get; }

    /// <summary>Empty without Sentinel.</summary>
    public string SentinelState { get; }

    public bool IsReplicated => !_info.IsPrimary || _replicas.Count > 0 || Nodes.Count > 0 || SentinelState.Length > 0;

    /// <summary>Whether the target takes the same place. A shadow is a standalone copy of one server.</summary>
    public bool IsRebuilt => IsReplicated && !_servers.IsShadow;

    /// <summary>Whether the target gets its keys from its own version's primary.</summary>
    public bool IsReplica => IsRebuilt && !_info.IsPrimary;

    /// <summary>How many replicas the target must have.</summary>
    public int Followers => IsRebuilt ? _replicas.Count : 0;

    public (string Host, string Port) Primary => (_info["master_host"], _info["master_port"]);

    /// <summary>The other primaries of a Cluster that switch together with this server.</summary>
    public IEnumerable<(string Host, string Port)> OtherShards =>
        Nodes.Where(node => IsRebuilt && !node.IsSelf && node.Slots.Length > 0).Select(node => (node.Host, node.Port));

    /// <summary>The servers that this one knows to switch together with it.</summary>
    public IEnumerable<(string Host, string Port)> Peers =>
        !IsRebuilt ? []
        : Nodes.Count > 0
            ? Nodes.Where(node => !node.IsSelf && !Members.IsExcluded(_options, node.Host)).Select(node => (node.Host, node.Port))
        : IsReplica ? [Primary]
        : _replicas.Select(replica => (replica["ip"], replica["port"]));

    private string RecordFile => _options.Work($"topology-{_options.Cutover.Id}");

    // The replication id also changes if the role has been lost and regained.
    private string Summary =>
        !IsRebuilt
            ? ""
            : string.Join(
                '\n',
                [
                    $"{Primary} {(_replicas.Count > 0 ? _info["master_replid"] : "")}",
                    .. _replicas.Select(replica => $"{replica["ip"]}:{replica["port"]}").Order(StringComparer.Ordinal),
                    .. Nodes.Select(node => node.Place),
                ]
            );

    public static List<ClusterNode> NodesOf(Server server) =>
        server.Info.Has("cluster_enabled") ? ClusterNode.Parse(server.Call("CLUSTER", "NODES")[0]) : [];

    public void Record() => RawText.WriteFile(RecordFile, Summary);

    public void AssertAsRecorded() => AssertIs(Files.ReadOrEmpty(RecordFile));

    public void AssertUnchanged()
    {
        _source.Refresh();
        new Topology(_servers).AssertIs(Summary);
    }

    /// <summary>Refuses servers that cannot switch as one application.</summary>
    public void Check()
    {
        if (
            (FindObstacle() ?? (IsRebuilt ? FindReplicationObstacle() ?? FindClusterObstacle() ?? FindSentinelObstacle() : null))
            is string obstacle
        )
            throw new HookException(obstacle);
    }

    private static string Outside(string server) =>
        $"{server} is not part of the application, and cannot be switched with it. Detach it, or run the application on its node "
        + "with -Clustered and its port in -Port.";

    private void AssertIs(string expected)
    {
        if (Summary != expected)
            throw new HookException($"The roles, replicas or slots of {_source.Label} changed during the copy. Switch again.");
    }

    private string? FindObstacle()
    {
        Server target = _servers.Target;
        bool isCluster =
            target.Info.Has("cluster_enabled") || File.Exists(target.State.Isolated) || (target.IsOwn && _options.IsCluster);
        if (_source.IsAttached)
            return $"Only primaries can be copied, but {_source.Label} is a replica of the other version.";
        if (isCluster != Nodes.Count > 0)
            return $"Cluster mode must be the same in both versions, but only {(isCluster ? target : _source).Label} uses it.";
        if (!IsRebuilt && !target.Info.IsPrimary && !target.IsAttached && !File.Exists(target.State.Role))
            return $"The source is a primary, but {target.Label} is a replica of {target.Info["master_host"]}.";
        return null;
    }

    private string? FindReplicationObstacle()
    {
        if (!_info.IsPrimary && !Members.Contain(_options, Primary.Host, Primary.Port))
            return Outside($"The server is a replica, and its primary at {Primary.Host}:{Primary.Port}");
        if (_replicas.Find(replica => !Members.Contain(_options, replica["ip"], replica["port"])) is Info foreign)
            return Outside($"The replica at {foreign["ip"]}:{foreign["port"]} of {_source.Label}");
        if (!_info.IsPrimary && _replicas.Count > 0)
            return $"Replicas of a replica are not supported. Let {_replicas[0]["ip"]} follow the primary.";
        if (!_info.IsPrimary && !_info.IsLinked)
            return $"The replica of {_source.Label} is not in sync with its primary at {Primary.Host}. Wait, or see its log.";
        if (!_info.IsPrimary && !_info.Has("slave_read_only") && Nodes.Count == 0)
            return "The keys that clients write to a replica cannot be copied. Set 'replica-read-only yes'.";
        if (_info["master_failover_state"] is not ("" or "no-failover"))
            return $"A failover of {_source.Label} is in progress.";
        return _source.State.IsSupervised && _servers.Target.State.IsSupervised && _options.MayLock
            ? null
            : "Replicated servers need this recipe's start script and activate hook, and the same -User, in both releases.";
    }

    private string? FindClusterObstacle()
    {
        foreach (ClusterNode node in Nodes.Where(node => node.Slots.Length > 0 || !Members.IsExcluded(_options, node.Host)))
        {
            string name = $"The Cluster node {node.Host}:{node.Port}";
            if (!node.IsHealthy)
                return $"{name} is {string.Join(',', node.Flags)}. Start it, or run CLUSTER FORGET {node.Id} on all nodes.";
            if (node.Slots.Contains('[', StringComparison.Ordinal))
                return $"{name} is being resharded. Wait for that, or run redis-cli --cluster fix.";
            if (!node.IsSelf && !Members.Contain(_options, node.Host, node.Port))
                return Outside(name);
            if (!Members.IsManaged(_options, node.Bus))
                return $"{name} has the bus port {node.Bus}. Add it to the release's -Port.";
        }
        return Nodes.Count > 0 && _source.ClusterInfo()["cluster_state"] != "ok"
            ? $"The cluster of {_source.Label} is down."
            : null;
    }

    private string? FindSentinelObstacle()
    {
        if (SentinelState.Length == 0)
            return null;
        if (Sentinel.Ports(SentinelState).FirstOrDefault(port => !Members.IsManaged(_options, port)) is string missing)
            return $"Sentinel listens on port {missing}. Add it to the release's -Port.";
        bool agrees = ConfigFile
            .Lines(SentinelState)
            .Any(line =>
                line.Name == "sentinel"
                && Words.Split(line.Text) is ["monitor", _, string host, ..]
                && _info.IsPrimary == Members.IsSelf(_options, host)
            );
        return agrees ? null : $"Sentinel and {_source.Label} disagree about the primary. Wait for the failover to end.";
    }
}
