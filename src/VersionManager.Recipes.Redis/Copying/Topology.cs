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
        Server target = _servers.Target;
        var facts = new TopologyFacts(
            _source.Label,
            target.Label,
            _info,
            _source.IsAttached,
            IsRebuilt,
            IsCluster: Nodes.Count > 0,
            IsTargetCluster: target.Info.Has("cluster_enabled")
                || File.Exists(target.State.Isolated)
                || (target.IsOwn && _options.IsCluster),
            target.Info.IsPrimary || target.IsAttached || File.Exists(target.State.Role) ? null : target.Info["master_host"]
        );
        (IsRebuilt ? ObserveMembers(facts) : facts).Check().Require();
    }

    private void AssertIs(string expected)
    {
        if (Summary != expected)
            throw new HookException($"The roles, replicas or slots of {_source.Label} changed during the copy. Switch again.");
    }

    private TopologyFacts ObserveMembers(TopologyFacts facts)
    {
        List<ClusterNode> nodes = Nodes.FindAll(node => node.Slots.Length > 0 || !Members.IsExcluded(_options, node.Host));
        List<(string Host, string Port)> others = _replicas.ConvertAll(replica => (replica["ip"], replica["port"]));
        others.AddRange(nodes.Where(node => node.IsHealthy && !node.IsSelf).Select(node => (node.Host, node.Port)));
        if (!_info.IsPrimary)
            others.Add(Primary);
        return facts with
        {
            Replicas = _replicas,
            Nodes = nodes,
            Outsiders =
            [
                .. from other in others
                where !Members.Contain(_options, other.Host, other.Port)
                select $"{other.Host}:{other.Port}",
            ],
            ManagedPorts = _options.Hook["VM_PORTS"]?.Split(' ') ?? [],
            HasRecipe = _source.State.IsSupervised && _servers.Target.State.IsSupervised && _options.MayLock,
            IsClusterDown = Nodes.Count > 0 && _source.ClusterInfo()["cluster_state"] != "ok",
            SentinelPorts = SentinelState.Length > 0 ? [.. Sentinel.Ports(SentinelState)] : null,
            MonitorsSelf =
            [
                .. from line in ConfigFile.Lines(SentinelState)
                where line.Name == "sentinel"
                let words = Words.Split(line.Text)
                where words is ["monitor", _, _, ..]
                select Members.IsSelf(_options, words[2]),
            ],
        };
    }
}
