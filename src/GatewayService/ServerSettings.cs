using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService;

/// <summary>Kestrel's limits and threading.</summary>
internal static class ServerSettings
{
    public static IServiceCollection AddServerSettings(this IServiceCollection services) =>
        services
            .AddSingleton(provider => new SocketConnectionContextFactory(
                // Sends join the thread pool's queue instead of queues of their own.
                new SocketConnectionFactoryOptions { IOQueueCount = 0 },
                provider.GetRequiredService<ILogger<SocketConnectionContextFactory>>()
            ))
            .Configure<KestrelServerOptions>(Configure);

    // The limits exceed those of common application servers, so that the application decides what is too large.
    private static void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        // The gateway has its own limit for bodies.
        kestrel.Limits.MaxRequestBodySize = null;
        // Latin-1 maps every byte to one character and back.
        kestrel.RequestHeaderEncodingSelector = _ => Encoding.Latin1;
        kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
        kestrel.Limits.MaxRequestLineSize = 32 << 10;
        kestrel.Limits.MaxRequestHeadersTotalSize = TransferHeaders.MaxTotalBytes;
        kestrel.Limits.MaxRequestHeaderCount = 1000;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.Http2.MaxRequestHeaderFieldSize = TransferHeaders.MaxTotalBytes;
        kestrel.Limits.Http2.MaxStreamsPerConnection = 1000;
    }
}
