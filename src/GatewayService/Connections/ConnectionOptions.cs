using System.Net;
using VersionManager.GatewayService.Tls;

namespace VersionManager.GatewayService.Connections;

/// <summary>The listening sockets for clients.</summary>
internal sealed record ConnectionOptions
{
    /// <summary>The address and port to bind, where no sockets were handed over.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>Listening sockets that were handed to this process; empty to bind <see cref="Listen"/>.</summary>
    public IReadOnlyList<ulong> Sockets { get; init; } = [];

    /// <summary>How long idle connections stay good for one more request after the handover.</summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The HTTPS port, which may be that of <see cref="Listen"/>; null for none.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>The peers whose forwarded headers are kept.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>What a port serves: <c>http</c> or <c>https</c>.</summary>
    public string SchemeOf(int port) => port == Tls?.Port ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
}
