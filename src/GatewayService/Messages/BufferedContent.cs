using System.Net;

namespace VersionManager.GatewayService.Messages;

/// <summary>HTTP content of a buffered body, which can be sent again.</summary>
internal sealed class BufferedContent(BufferedBody body, Action progress) : HttpContent
{
    private Task _upload = Task.CompletedTask;

    /// <summary>Waits until the upload has ended, also by failure. Over HTTP/2 it can outlast the response headers.</summary>
    public async Task WaitForUploadAsync(CancellationToken cancellationToken)
    {
        await _upload.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The request's token also ends the upload itself, which must not pass for a server that needed no more.
        if (!_upload.IsCompletedSuccessfully)
            cancellationToken.ThrowIfCancellationRequested();
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    ) => _upload = body.CopyToAsync(stream, progress, cancellationToken);

    protected override bool TryComputeLength(out long length)
    {
        length = body.Length;
        return true;
    }
}
