using System.IO.Pipelines;
using System.Net;

namespace VersionManager.GatewayService.Messages;

/// <summary>Sends a client's body as it arrives. Whatever has arrived with the headers shares their packet.</summary>
/// <remarks>Bytes are consumed only once they are sent, so the content can be used again if its first write fails.</remarks>
internal sealed class StreamedContent(PipeReader body) : HttpContent
{
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    )
    {
        ReadResult read;
        do
        {
            if (!body.TryRead(out read))
            {
                await stream.FlushAsync(cancellationToken);
                read = await body.ReadAsync(cancellationToken);
            }
            SequencePosition sent = read.Buffer.Start;
            try
            {
                foreach (ReadOnlyMemory<byte> segment in read.Buffer)
                    await stream.WriteAsync(segment, cancellationToken);
                await stream.FlushAsync(cancellationToken);
                sent = read.Buffer.End;
            }
            finally
            {
                body.AdvanceTo(sent);
            }
        } while (!read.IsCompleted);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
