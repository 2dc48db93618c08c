using System.ComponentModel;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routes;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>Keeps the flow cache in step with the route table. Where the kernel has none, every offloaded packet meets the
/// rules.</summary>
internal sealed class FlowCacheKeeper(RouterOptions options, OffloadLog log) : IDisposable
{
    private FlowCache? _cache;
    private bool _refused;

    /// <summary>Why the kernel rejected the cache; null if it did not.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether an earlier daemon left open streams.</summary>
    public bool HasEarlierStreams { get; private set; }

    /// <summary>The flow cache; null if the node has none.</summary>
    public FlowCache? Cache => _cache;

    /// <summary>Empties the cache, since the kernel now has the elements of <paramref name="table"/>, and attaches it to the
    /// guests' links.</summary>
    public void Apply(RouteTable table)
    {
        if (_refused)
            return;
        if (!options.FlowCache)
        {
            _refused = true;
            FlowCache.Clean();
            return;
        }
        try
        {
            bool isNew = _cache is null;
            _cache ??= new FlowCache(options.FlowCacheByFilters);
            _cache.Follow(options.Uplink, table.Guests.Select(options.LinkOf));
            HasEarlierStreams |= isNew && _cache.CountStreams().Count > 0;
            _cache.Forget();
        }
        catch (Win32Exception error)
        {
            Refuse(error);
        }
    }

    /// <summary>Attaches the cache again where another program took it off an interface.</summary>
    /// <returns>What was put back, each as operators know it.</returns>
    public IEnumerable<string> Restore()
    {
        try
        {
            return _cache?.Restore().Select(link => $"the flow cache's filters at {link}") ?? [];
        }
        catch (Win32Exception error)
        {
            Refuse(error);
            return [];
        }
    }

    /// <summary>Empties the cache, since connection tracking has deleted flows.</summary>
    public void Forget() => _cache?.Forget();

    /// <summary>The packets carried, and for which guest of <paramref name="table"/>; null where it left.</summary>
    public IEnumerable<(RouteGuest? Guest, CachedUsage Usage)> ReadUsage(RouteTable table)
    {
        if (_cache is null)
            return [];
        ILookup<string, RouteGuest> guests = table.Guests.ToLookup(options.LinkOf);
        return _cache.ReadUsage().Select(usage => (guests[usage.Link].FirstOrDefault(), usage));
    }

    /// <summary>The open streams that the guests of <paramref name="table"/> have past the rules.</summary>
    public IEnumerable<(RouteGuest Guest, OpenStreams Open)> CountStreams(RouteTable table)
    {
        if (_cache is null)
            return [];
        ILookup<string, RouteGuest> guests = table.Guests.ToLookup(options.LinkOf);
        return _cache.CountStreams().SelectMany(open => guests[open.Link].Select(guest => (guest, open)));
    }

    /// <summary>The clients' connections that connection tracking does not know, open and ended.</summary>
    public IEnumerable<(RouteGuest Guest, uint Client, int Streams, TimeSpan Idle)> Clients(RouteTable table) =>
        [
            .. from counted in CountStreams(table)
            where counted.Open.IsPlain
            select (counted.Guest, counted.Open.Peer, counted.Open.Count, TimeSpan.Zero),
            .. from recent in _cache?.RecentClients() ?? []
            join guest in table.Guests on recent.Link equals options.LinkOf(guest)
            select (guest, recent.Client, 0, recent.Idle),
        ];

    /// <inheritdoc/>
    public void Dispose() => _cache?.Dispose();

    private void Refuse(Win32Exception why)
    {
        _refused = true;
        _cache?.Dispose();
        _cache = null;
        FlowCache.Clean();
        Failure = why.Message.Split('\n')[0];
        log.NoFlowCache(why.Message);
    }
}
