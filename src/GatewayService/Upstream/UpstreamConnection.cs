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

    // A bulk transfer between fast peers never waits, and would keep its socket thread from serving other connections.
    private const int BytesPerYield = 512 << 10;

    private int _bytesSinceYield;
    private long _lastActive = time.GetTimestamp();
    private bool _isBroken;

    /// <summary>Records that response headers have arrived. The server's idle timer may run from now on.</summary>
    public void MarkActive() => (_lastActive, _bytesSinceYield) = (time.GetTimestamp(), 0);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ValueTask<int> read = base.ReadAsync(buffer, cancellationToken);
        if (!read.IsCompletedSuccessfully)
            return read;
        int length = read.Result;
        return ShouldYield(length) ? YieldAsync(length) : new(length);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Delivery.Current is not { } delivery)
            return base.WriteAsync(buffer, cancellationToken);
        if (delivery.Connection is null && time.GetElapsedTime(_lastActive) > MaxIdleTime)
        {
            delivery.FoundExpiredConnection = true;
            return ValueTask.FromException(new IOException("The connection has been idle for too long."));
        }
        return (delivery.Connection ??= this) == this
            ? WriteRequestAsync(buffer, cancellationToken)
            : ValueTask.FromException(new IOException("The request was already sent on another connection."));
    }

    private static async ValueTask<int> YieldAsync(int result)
    {
        await Task.Yield();
        return result;
    }

    private bool ShouldYield(int transferred)
    {
        if ((_bytesSinceYield += transferred) < BytesPerYield)
            return false;
        _bytesSinceYield = 0;
        return !Thread.CurrentThread.IsThreadPoolThread;
    }

    private async ValueTask WriteRequestAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
    {
        if (ShouldYield(buffer.Length))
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
