using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Coordination;

/// <summary>Finds out whether etcd rejects the client certificate. In TLS 1.3 that alert follows the handshake, and an HTTP
/// client that is already sending loses it.</summary>
internal static class TlsAlert
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Connects and only reads. Returns the rejection, if there is one.</summary>
    public static async Task<EtcdException?> FindAsync(
        Uri url,
        CoordinatorSettings settings,
        TimeProvider clock,
        CancellationToken cancellation
    )
    {
        if (url.Scheme != Uri.UriSchemeHttps)
            return null;
        try
        {
            SslClientAuthenticationOptions options = EtcdTls.Load(settings, clock);
            await Deadline.TryWaitAsync(token => ListenAsync(url, options, token), Timeout, clock, cancellation);
            return null;
        }
        catch (Exception error) when (error is IOException or SocketException or AuthenticationException or EtcdException)
        {
            return EtcdException.Of(error, settings) is { IsMisconfigured: true } rejection ? rejection : null;
        }
    }

    private static async Task ListenAsync(Uri url, SslClientAuthenticationOptions options, CancellationToken cancellation)
    {
        options.TargetHost = url.IdnHost;
        // An HTTP/2 server speaks first, which ends the wait.
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        using var client = new TcpClient();
        await client.ConnectAsync(url.IdnHost, url.Port, cancellation);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(options, cancellation);
        await tls.ReadExactlyAsync(new byte[1], cancellation);
    }
}
