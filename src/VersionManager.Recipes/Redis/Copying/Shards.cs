using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>
/// Lets a Cluster primary see whether others are still copying. The pause starts after the slowest, and would otherwise have to
/// replay all that a small shard got meanwhile. A hook shows that it is copying by the name of a connection to its own server.
/// </summary>
internal sealed class Shards : IDisposable
{
    private const string Prefix = "vmproxy-copying-";
    private readonly List<Server> _others = [];
    private readonly Server? _own;

    public Shards(ServerPair servers, Topology topology)
    {
        if (topology.Nodes.Count == 0 || servers.IsShadow)
            return;
        _own = new Server(servers.Options, isOwn: true).Connect();
        _own.Call("CLIENT", "SETNAME", $"{Prefix}{servers.Source.Info.CopyMilliseconds}");
        // A subscriber has no idle timeout.
        _own.Try("SUBSCRIBE", Prefix);
        foreach (ClusterNode node in topology.Nodes.Where(node => !node.IsSelf && node.Slots.Length > 0))
            _others.Add(new Server(servers.Options, isOwn: true) { Host = node.Host, Port = (int)Words.Number(node.Port) });
    }

    /// <summary>The largest estimate of the others, in milliseconds.</summary>
    public long LongestCopy() => _others.SelectMany(Estimates).DefaultIfEmpty().Max();

    /// <summary>Also tells the others that this shard is ready.</summary>
    public bool AreOthersCopying()
    {
        Dispose();
        return _others.SelectMany(Estimates).Any();
    }

    public void Dispose() => _own?.Dispose();

    private static long[] Estimates(Server server)
    {
        using (server)
        {
            try
            {
                string clients = server.Connect().Call("CLIENT", "LIST", "TYPE", "pubsub")[0];
                return [.. clients.Split($" name={Prefix}").Skip(1).Select(rest => Words.Number(rest.Split(' ')[0]))];
            }
            catch (HookException)
            {
                // Only the length of the pause depends on this.
                return [];
            }
        }
    }
}
