using System.Net;
using System.Net.Http.Headers;
using VersionManager.Contracts.Health;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Statistics;

/// <summary>Passes a body of unknown length through, and reports its size once it has ended or is large. One that breaks or is
/// abandoned before that is not reported.</summary>
internal sealed class MeasuredContent : HttpContent
{
    private readonly HttpContent _content;
    private readonly Action<long> _report;

    public MeasuredContent(HttpContent content, Action<long> report)
    {
        (_content, _report) = (content, report);
        foreach ((string name, HeaderStringValues values) in content.Headers.NonValidated)
            Headers.TryAddWithoutValidation(name, values);
    }

    protected override async Task<Stream> CreateContentReadStreamAsync() =>
        new CountingStream(await _content.ReadAsStreamAsync(), _report);

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    )
    {
        await using Stream body = await CreateContentReadStreamAsync(cancellationToken);
        await body.CopyToAsync(stream, cancellationToken);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _content.Dispose();
        base.Dispose(disposing);
    }

    private sealed class CountingStream(Stream body, Action<long> report) : TeeStream
    {
        private long _bytes;
        private bool _isReported;

        public override bool CanRead => true;

        // A read into an empty buffer only waits for data, so its result does not mean the end.
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _isReported || buffer.IsEmpty ? body.ReadAsync(buffer, cancellationToken) : CountAsync(buffer, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                body.Dispose();
            base.Dispose(disposing);
        }

        private async ValueTask<int> CountAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            int read = await body.ReadAsync(buffer, cancellationToken);
            _bytes += read;
            _isReported = read == 0 || _bytes >= BodySizes.Large;
            if (_isReported)
                report(_bytes);
            return read;
        }
    }
}
