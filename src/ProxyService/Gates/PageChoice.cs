using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Gates;

/// <summary>Where both versions serve the same clients.</summary>
/// <param name="Old">The old version's home page.</param>
/// <param name="New">The new version's.</param>
/// <param name="IsGuess">Whether nothing shows that the port speaks HTTP.</param>
internal sealed record PagePort(PageRequest Old, PageRequest New, bool IsGuess);

/// <summary>Chooses the ports, host names and paths of the node's own requests. It is pure.</summary>
internal sealed partial class PageChoice(ReleaseManifest old, ReleaseManifest next)
{
    private const int MaxPorts = 4;
    private const int MaxHosts = 4;

    private readonly string _hook = string.Join('\n', next.Hooks.Health ?? []);

    /// <summary>Whether the application's guests talk to those of other nodes.</summary>
    public bool HasPeers { get; init; }

    public IEnumerable<PagePort> Ports =>
        (
            from port in ClientPorts(next).IntersectBy(ClientPorts(old).Keys, port => port.Key)
            let isGuess = !SpeaksHttp(port.Value.Port)
            where !isGuess || MayGuess
            orderby isGuess
            select new PagePort(ClientPorts(old)[port.Key], port.Value, isGuess)
        ).Take(MaxPorts);

    /// <summary>A translator means that the versions have different paths.</summary>
    public bool KeepsPaths => next.Gateway?.Translator is null;

    // A store of another protocol might take the request for a write, and a distributed program for a peer's message.
    private bool MayGuess =>
        !(old.OwnsData() || next.OwnsData() || next.Strategy == ReleaseStrategy.Cutover || next.Clustered || HasPeers);

    /// <summary>The paths that the health hook requests on a port of the new version.</summary>
    public IEnumerable<string> HookPaths(int port) =>
        from url in HookUrl().Matches(_hook)
        where (url.Groups["port"].Success ? url.Groups["port"].Value : "80") == port.ToString(CultureInfo.InvariantCulture)
        select url.Groups["path"].Success ? url.Groups["path"].Value : "/";

    /// <summary>Whether neither release declares a GET of this path to be a write.</summary>
    public bool IsSafe(string path) =>
        !new[] { old, next }
            .SelectMany(release => release.Gateway?.Writes ?? [])
            .Any(rule => rule.Method == "GET" && (rule.Path is null or "/" || ReleaseRules.Covers(rule.Path, path)));

    /// <summary>The host names to try, the likeliest first.</summary>
    /// <param name="served">Those for which the gateway has seen a success.</param>
    /// <param name="settings">The application's settings, without secrets.</param>
    /// <param name="certified">The name of the gateway's certificate, which may be a wildcard.</param>
    public string[] Hosts(
        IEnumerable<string> served,
        IEnumerable<KeyValuePair<string, string>> settings,
        string? certified = null
    )
    {
        IEnumerable<string> configured =
            from variable in settings.Concat(next.Environment)
            where HostVariable().IsMatch(variable.Key)
            select HostName().Match(variable.Value).Value;
        IEnumerable<string> all = served
            .Append(HookHost().Match(_hook).Groups[1].Value)
            .Concat(configured)
            .Append(HostName().Match(certified ?? "").Value);
        return [.. all.Where(host => host is not ("" or "localhost")).Distinct().Take(MaxHosts), "localhost"];
    }

    /// <summary>The request that follows a redirect within the site; null for any other response.</summary>
    public static PageRequest? Follow(PageRequest request, PageResponse response)
    {
        string scheme = request.IsHttps ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        if (
            response is not { Status: >= 300 and < 400, Location: { } location }
            || !Uri.TryCreate($"{scheme}://{request.Host}{request.Target}", UriKind.Absolute, out Uri? asked)
            || !Uri.TryCreate(asked, location.OriginalString, out Uri? target)
            || target.Host != asked.Host
            || !target.PathAndQuery.StartsWith('/')
        )
            return null;
        return request with { Target = target.PathAndQuery, IsHttps = target.Scheme == Uri.UriSchemeHttps };
    }

    private bool SpeaksHttp(int port) =>
        port is 80 or 3000 or 8000 or 8080 || next.Gateway is { Program: null } || HookPaths(port).Any();

    // By the port that clients connect to. With the HTTP gateway, the managed ports are for other protocols.
    private Dictionary<string, PageRequest> ClientPorts(ReleaseManifest release)
    {
        if (release.Gateway is { Program: null } gateway)
        {
            string listen = next.Gateway is { Program: null } ? next.Gateway.Listen : gateway.Listen;
            return new() { [listen] = new(gateway.Upstream, gateway.Protocol == GatewayManifest.Http2Protocol) };
        }
        return release
            .Ports.Distinct()
            .Where(port => ManagedPort.Parse(port).Protocol == TransportProtocol.Tcp)
            .ToDictionary(port => port, port => new PageRequest(ManagedPort.Parse(port).Port, IsHttp2: false));
    }

    [GeneratedRegex("""http://[^/:\s'"]+(:(?<port>[0-9]+))?(?<path>/[A-Za-z0-9._~/-]*)?""")]
    private static partial Regex HookUrl();

    [GeneratedRegex(@"\bHost: *([A-Za-z0-9.:-]+)", RegexOptions.IgnoreCase)]
    private static partial Regex HookHost();

    [GeneratedRegex(
        "(ALLOWED|TRUSTED)_?HOSTS?$|(APP|PHX|SITE|VIRTUAL)_HOST$|SERVER_NAME$|DOMAIN$|(APP|BASE|ROOT|SITE)_URL$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex HostVariable();

    [GeneratedRegex(@"[A-Za-z0-9-]{1,63}(\.[A-Za-z0-9-]{1,63})+")]
    private static partial Regex HostName();
}
