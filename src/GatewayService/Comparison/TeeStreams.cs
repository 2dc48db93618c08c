using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Comparison;

/// <summary>Shows a capture the request body as the gateway reads it.</summary>
internal sealed class RequestTee(Stream body, ExchangeCapture capture) : TeeStream
{
    public override bool CanRead => true;

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int read = await body.ReadAsync(buffer, cancellationToken);
        // An empty buffer only waits for data.
        if (!buffer.IsEmpty)
            capture.OnRequestBytes(buffer.Span[..read], isEnd: read == 0);
        return read;
    }
}

/// <summary>Shows a capture the response body before the client gets it.</summary>
internal sealed class ResponseTee(IHttpResponseBodyFeature body, ExchangeCapture capture) : TeeStream, IHttpResponseBodyFeature
{
    public override bool CanWrite => true;

    public Stream Stream => this;

    // Only the gateway's own errors are written here.
    public PipeWriter Writer => body.Writer;

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        capture.OnResponseBytes(buffer.Span);
        return body.Stream.WriteAsync(buffer, cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken)
    {
        capture.OnResponseBytes([]);
        return body.Stream.FlushAsync(cancellationToken);
    }

    public Task CompleteAsync()
    {
        capture.OnEnd();
        return body.CompleteAsync();
    }

    public void DisableBuffering() => body.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => body.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
