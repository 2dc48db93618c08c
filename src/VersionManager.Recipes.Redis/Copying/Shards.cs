using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Copying;

/// <summary>
/// Lets a member see whether others are still busy. The pause starts after the slowest, and would otherwise have to replay and
/// compare all that a small shard got meanwhile. A hook shows its activity by the name of a connection to its own server.
/// </summary>
internal sealed class Shards : IDisposable
{
    private readonly string _prefix;
    private readonly List<Server> _others;
    private readonly Server? _own;

    public Shards(ServerPair servers, string activity, IEnumerable<(string Host, string Port)> others)
    {
        _prefix = $"vmproxy-{activity}-";
        _others = [.. others.Select(other => At(servers.Options, other))];
        if (_others.Count == 0)
            return;
        _own = new Server(servers.Options, isOwn: true).Connect();
        _own.Call("CLIENT", "SETNAME", $"{_prefix}{servers.Source.Info.CopyMilliseconds}");
        // A subscriber has no idle timeout.
        _own.Try("SUBSCRIBE", _prefix);
    }

    /// <summary>For the snapshots of a Cluster's primaries.</summary>
    public static Shards OfCluster(ServerPair servers, Topology topology) => new(servers, "copying", topology.OtherShards);

    /// <summary>Whether the hook at an address shows an activity.</summary>
    public static bool Shows(Options options, (string Host, string Port) address, string activity) =>
        Estimates(At(options, address), $"vmproxy-{activity}-").Length > 0;

    /// <summary>The largest estimate of the others, in milliseconds.</summary>
    public long LongestCopy() => _others.SelectMany(other => Estimates(other, _prefix)).DefaultIfEmpty().Max();

    /// <summary>Also tells the others that this member is ready.</summary>
    public bool AreOthersBusy()
    {
        Dispose();
        return _others.Exists(other => Estimates(other, _prefix).Length > 0);
    }

    public void Dispose() => _own?.Dispose();

    private static Server At(Options options, (string Host, string Port) address) =>
        new(options, isOwn: true) { Host = address.Host, Port = (int)Words.Number(address.Port) };

    private static long[] Estimates(Server server, string prefix)
    {
        using (server)
        {
            try
            {
                string clients = server.Connect().Call("CLIENT", "LIST", "TYPE", "pubsub")[0];
                return [.. clients.Split($" name={prefix}").Skip(1).Select(rest => Words.Number(rest.Split(' ')[0]))];
            }
            catch (HookException)
            {
                // Only the length of the pause depends on this.
                return [];
            }
        }
    }
}
