using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace VersionManager.GatewayService.Proxies;

/// <summary>Tells the application who its client is (docs/reference/https.md, "Behind a load balancer").</summary>
internal static class ForwardedHeaders
{
    private const string Prefix = "X-Forwarded-";
    private const string For = Prefix + "For";
    private const string Proto = Prefix + "Proto";
    private const string Host = Prefix + "Host";
    private const string Forwarded = "Forwarded";

    /// <summary>Adds this hop to the incoming request's headers, and removes what an untrusted peer claims.</summary>
    public static void Apply(HttpContext context)
    {
        ClientPeer peer = context.Features.GetRequiredFeature<ClientPeer>();
        IHeaderDictionary headers = context.Request.Headers;
        if (headers.TryGetValue(Forwarded, out StringValues hops))
            headers[Forwarded] = Append(peer.IsTrusted ? hops : default, peer.ToForwardedElement(headers.Host));
        if (peer.IsTrusted)
            Extend(headers, peer);
        else
            Replace(headers, peer);
    }

    /// <summary>The nearest hop that is not a trusted proxy. Valid after <see cref="Apply"/>.</summary>
    public static IPAddress ClientOf(HttpContext context)
    {
        ClientPeer peer = context.Features.GetRequiredFeature<ClientPeer>();
        ReadOnlySpan<char> hops = context.Request.Headers[For].ToString();
        IPAddress client = IPAddress.None;
        do
        {
            int comma = hops.LastIndexOf(',');
            // Some load balancers append the client's port.
            if (!IPEndPoint.TryParse(hops[(comma + 1)..].Trim(), out IPEndPoint? hop))
                break;
            client = hop.Address.IsIPv4MappedToIPv6 ? hop.Address.MapToIPv4() : hop.Address;
            hops = hops[..Math.Max(comma, 0)];
        } while (!hops.IsEmpty && peer.IsTrustedProxy(client));
        return client;
    }

    private static void Extend(IHeaderDictionary headers, ClientPeer peer)
    {
        headers[For] = Append(headers[For], peer.Address);
        if (!headers.ContainsKey(Proto))
            headers[Proto] = peer.Scheme;
        if (!headers.ContainsKey(Host))
            headers[Host] = headers.Host;
    }

    private static void Replace(IHeaderDictionary headers, ClientPeer peer)
    {
        List<string>? claims = null;
        foreach ((string name, _) in headers)
        {
            // CGI and WSGI servers map X_Forwarded_For to the same variable as X-Forwarded-For.
            if (name is ['X' or 'x', ..] && name.Replace('_', '-').StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
                (claims ??= []).Add(name);
        }
        for (int i = 0; i < claims?.Count; i++)
            headers.Remove(claims[i]);
        headers[For] = peer.Address;
        headers[Proto] = peer.Scheme;
        headers[Host] = headers.Host;
    }

    // One line, because many applications read only the first.
    private static string Append(StringValues hops, string hop) =>
        StringValues.IsNullOrEmpty(hops) ? hop : string.Join(", ", [.. hops, hop]);
}
