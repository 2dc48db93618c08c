using System.Collections.Concurrent;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;
using VersionManager.GatewayService.Identifiers;

namespace VersionManager.GatewayService.Statistics;

/// <summary>A route that has counters.</summary>
internal sealed class NamedRoute(string name)
{
    public string Name => name;

    /// <summary>Whether it had a request since the last sweep.</summary>
    public bool IsUsed { get; set; } = true;

    public bool HasWorked { get; set; }

    public bool IsRemoved { get; set; }
}

/// <summary>Assigns requests to a bounded number of routes, which are the same for all versions.</summary>
internal sealed class RouteCatalog
{
    public const int Limit = 200;

    // Routes that have only failed have their own quota, so bad URLs cannot displace real ones.
    public const int FailingLimit = 20;

    // More names than this in one folder are data, such as the titles of articles.
    private const int FolderLimit = 50;
    private const int MaxLength = 160;
    private const string Other = "{other}";

    private static readonly TimeSpan SweepInterval = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, NamedRoute> _routes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, NamedRoute>.AlternateLookup<ReadOnlySpan<char>> _byText;
    private readonly Dictionary<string, int> _folders = [];
    private readonly TimeProvider _time;
    private long _swept;
    private int _working;
    private int _failing;

    public RouteCatalog(TimeProvider time) =>
        (_time, _swept, _byText) = (time, time.GetTimestamp(), _routes.GetAlternateLookup<ReadOnlySpan<char>>());

    /// <summary>The route of a request that got a status.</summary>
    public NamedRoute Find(string method, string path, int status)
    {
        Span<char> buffer = stackalloc char[MaxLength];
        ReadOnlySpan<char> name = buffer[..WriteName(method, path, buffer)];
        if (!_byText.TryGetValue(name, out NamedRoute? route) || (status < 400 && !route.HasWorked))
        {
            lock (_gate)
                route = Admit(name.ToString(), status);
        }
        if (!route.IsUsed)
            route.IsUsed = true;
        return route;
    }

    private static int WriteName(string method, ReadOnlySpan<char> path, Span<char> name)
    {
        method = method is "GET" or "POST" or "PUT" or "PATCH" or "DELETE" or "HEAD" or "OPTIONS" ? method : "OTHER";
        method.CopyTo(name);
        int length = method.Length;
        name[length++] = ' ';
        path = path.TrimStart('/');
        foreach (Range range in path.Split('/'))
        {
            ReadOnlySpan<char> segment = path[range],
                extension = default;
            if (AssetNames.IsHashedFile(segment))
            {
                extension = Path.GetExtension(segment);
                segment = RouteCount.HashedFile;
            }
            else if (RouteName.IsId(segment) || segment.ContainsAnyExceptInRange('!', '~') || segment.ContainsAny("'*?\\"))
                segment = "{id}";
            if (length + segment.Length + extension.Length >= name.Length)
                break;
            name[length++] = '/';
            segment.CopyTo(name[length..]);
            extension.CopyTo(name[(length + segment.Length)..]);
            length += segment.Length + extension.Length;
        }
        return length;
    }

    private static string FolderOf(string name) =>
        name[..(name.AsSpan(..^1).LastIndexOf('/') is > 0 and int last ? last + 1 : ^0)] + Other;

    private NamedRoute Admit(string name, int status)
    {
        if (_time.GetElapsedTime(_swept) >= SweepInterval && (_working > FolderLimit || _failing == FailingLimit))
            Sweep();

        string folder = FolderOf(name);
        bool works = status < 400;
        NamedRoute? route = _routes.GetValueOrDefault(name);
        if (works && route is not { HasWorked: true } && _working < Limit)
        {
            bool isFull = route is null && _folders.GetValueOrDefault(folder) >= FolderLimit;
            route ??= _routes.GetOrAdd(isFull ? folder : name, text => new(text));
            if (!route.HasWorked)
                Count(route);
        }

        // A request that fails must get the route that it had when it worked.
        route ??= _routes.GetValueOrDefault(folder) is { HasWorked: true } shared ? shared : null;
        if (route is null && status is >= 500 or 401 or 403 && _failing < FailingLimit && _working < Limit)
        {
            _failing++;
            route = _routes[name] = new(name);
        }
        return route ?? _routes.GetOrAdd($"{name[..name.IndexOf(' ', StringComparison.Ordinal)]} /{Other}", text => new(text));
    }

    private void Count(NamedRoute route)
    {
        route.HasWorked = true;
        _working++;
        _folders[FolderOf(route.Name)] = _folders.GetValueOrDefault(FolderOf(route.Name)) + 1;
    }

    // Makes room for the routes of later releases.
    private void Sweep()
    {
        (_swept, _working, _failing) = (_time.GetTimestamp(), 0, 0);
        _folders.Clear();
        foreach (NamedRoute route in _routes.Values)
        {
            if (!route.IsUsed)
                route.IsRemoved = _routes.TryRemove(route.Name, out _);
            else if (route.HasWorked)
                Count(route);
            else
                _failing = Math.Min(FailingLimit, _failing + 1);
            route.IsUsed = false;
        }
    }
}
