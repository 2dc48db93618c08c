using System.Net.Sockets;

namespace VersionManager.GatewayService.Upstream;

/// <summary>An HTTP/1.1 connection that refuses a request after a long idle time, or if it was sent before.</summary>
internal sealed class UpstreamConnection(Socket socket, TimeProvider time) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>
    /// A request that meets a server closing an idle connection has an unknown outcome. So a connection is reused only well
    /// within one second, the shortest keep-alive timeout that common servers can be given.
    /// </summary>
    public static readonly TimeSpan MaxIdleTime = TimeSpan.FromMilliseconds(500);

    private long _lastActive = time.GetTimestamp();
    private bool _isBroken;

    /// <summary>Records that response headers have arrived. The server's idle timer may run from now on.</summary>
    public void MarkActive() => _lastActive = time.GetTimestamp();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Delivery.Current is not { } delivery)
            return base.WriteAsync(buffer, cancellationToken);
        bool isFirst = delivery.Connection is null;
        if (isFirst && time.GetElapsedTime(_lastActive) > MaxIdleTime)
        {
            delivery.FoundExpiredConnection = true;
            return ValueTask.FromException(new IOException("The connection has been idle for too long."));
        }
        return (delivery.Connection ??= this) == this
            ? WriteRequestAsync(buffer, isFirst, cancellationToken)
            : ValueTask.FromException(new IOException("The request was already sent on another connection."));
    }

    private async ValueTask WriteRequestAsync(ReadOnlyMemory<byte> buffer, bool isFirst, CancellationToken cancellationToken)
    {
        // Other ready requests are parsed first, so that the application wakes up once for all of them.
        if (isFirst)
            await Task.Yield();
        try
        {
            if (!_isBroken)
                await base.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException)
        {
            // A server may reject an upload and close without reading it. The HTTP client reads that response only after it
            // has written the whole body, so the rest is discarded. If there is no response, the read fails.
            _isBroken = true;
        }
    }
}
