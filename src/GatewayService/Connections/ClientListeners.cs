using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using VersionManager.GatewayService.Proxies;
using VersionManager.GatewayService.Tls;

namespace VersionManager.GatewayService.Connections;

/// <summary>Kestrel's endpoints for clients. Each serves HTTP/1.1 and HTTP/2, either with TLS or without.</summary>
internal sealed class ClientListeners(ConnectionOptions options, HandedOverListener http2)
{
    /// <summary>Listens on the inherited sockets, or binds the ports if there are none.</summary>
    public void AddTo(KestrelServerOptions kestrel)
    {
        // The daemon holds these sockets too, so a connection that arrives while no gateway runs waits for the next one.
        foreach (ulong socket in options.Sockets)
            kestrel.ListenHandle(socket, listen => Configure(listen, InheritedSockets.PortOf(socket)));
        if (options.Sockets.Count == 0)
        {
            kestrel.Listen(options.Listen, listen => Configure(listen, options.Listen.Port));
            if (options.Tls is { } tls && tls.Port != options.Listen.Port)
                kestrel.Listen(options.Listen.Address, tls.Port, listen => Configure(listen, tls.Port));
        }
        kestrel.Listen(http2.EndPoint, listen => listen.Protocols = HttpProtocols.Http2);
    }

    private void Configure(ListenOptions listen, int port)
    {
        string scheme = options.SchemeOf(port);
        listen.Use(next =>
            connection =>
            {
                IPAddress remote = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.Any;
                connection.Features.Set(new ClientPeer(remote, scheme, options.TrustedProxies));
                return next(connection);
            }
        );
        if (scheme == Uri.UriSchemeHttps)
        {
            ServerCertificate certificate = listen.ApplicationServices.GetRequiredService<ServerCertificate>();
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(certificate.CreateOptions()) });
        }
        else
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => PriorKnowledge.Sniff(next, http2));
        }
    }
}
