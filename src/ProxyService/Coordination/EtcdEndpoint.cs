using Grpc.Core;
using Grpc.Net.Client;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Coordination;

/// <summary>Starts one request to etcd.</summary>
internal delegate AsyncUnaryCall<T> EtcdCall<T>(GrpcChannel channel, CallOptions options);

/// <summary>The connection to one etcd member. It opens on first use, and reads the TLS files again after a failure.</summary>
internal sealed class EtcdEndpoint(string url, CoordinatorSettings settings, TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private GrpcChannel? _channel;

    /// <exception cref="EtcdException">The request failed, or its outcome is unknown.</exception>
    public async Task<T> CallAsync<T>(EtcdCall<T> call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        GrpcChannel channel = Open();
        using var deadline = new Deadline(Timeout, clock, cancellation);
        try
        {
            // With this header, a member that has no leader fails at once.
            var options = new CallOptions(new Metadata { { "hasleader", "true" } }, cancellationToken: deadline.Token);
            using AsyncUnaryCall<T> request = call(channel, options);
            return await request;
        }
        catch (Exception error) when (error is RpcException or ObjectDisposedException)
        {
            cancellation.ThrowIfCancellationRequested();
            Close(channel);
            throw deadline.HasExpired
                ? new EtcdException($"No response within {Timeout.TotalSeconds} s. It is unreachable, or has no quorum.")
                : EtcdException.Of(error, settings);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Close(_channel);

    private GrpcChannel Open()
    {
        lock (_lock)
            return _channel ??= CreateChannel();
    }

    private GrpcChannel CreateChannel()
    {
        var handler = new SocketsHttpHandler
        {
            SslOptions = EtcdTls.Load(settings, clock),
            ConnectTimeout = 2 * Timeout,
            UseProxy = false,
            AllowAutoRedirect = false,
        };
        // Given a client instead of a handler, gRPC does not reconnect in the background.
        return GrpcChannel.ForAddress(url, new GrpcChannelOptions { HttpClient = new(handler), DisposeHttpClient = true });
    }

    private void Close(GrpcChannel? channel)
    {
        lock (_lock)
        {
            if (_channel == channel)
                _channel = null;
        }
        channel?.Dispose();
    }
}
