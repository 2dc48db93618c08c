using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace VersionManager.GatewayService.Connections;

/// <summary>Registers the room.</summary>
internal static class ConnectionsWebApplicationBuilderExtensions
{
    /// <summary>Makes the server listen for clients.</summary>
    public static void AddConnections(this WebApplicationBuilder builder, ConnectionOptions options)
    {
        var http2 = new HandedOverListener();
        builder
            .Services.AddSingleton(options)
            .AddSingleton<SocketTransportFactory>()
            .AddSingleton<IConnectionListenerFactory, HandoverTransport>()
            .AddSingleton<IConnectionListenerFactory>(http2);
        builder.WebHost.ConfigureKestrel(kestrel => Configure(kestrel, options, http2));
    }

    private static void Configure(KestrelServerOptions kestrel, ConnectionOptions options, HandedOverListener http2)
    {
        kestrel.AddServerHeader = false;
        // The gateway has its own limit for bodies.
        kestrel.Limits.MaxRequestBodySize = null;
        new ClientListeners(options, http2).AddTo(kestrel);
    }
}
