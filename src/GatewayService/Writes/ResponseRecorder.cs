using System.Buffers;
using VersionManager.GatewayService.Handover;
using VersionManager.GatewayService.Idempotency;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Writes;

/// <summary>Streams the response to a write with an idempotency key, and stores it for retries.</summary>
internal sealed class ResponseRecorder(IdempotencyStore keys, HandoverState handover, HoldOptions hold)
{
    private const int ChunkLength = 4096;

    /// <summary>Sends the response, and stores its body before the client sees its end.</summary>
    public async Task SendAsync(Write write, Version version, HttpResponseMessage message, CancellationToken cutOff)
    {
        HttpContext context = write.Request.Context;
        // A client that has given up is likely to retry, so the response gets a moment to complete.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cutOff);
        using CancellationTokenRegistration left = write.Request.Aborted.Register(() => stop.CancelAfter(hold.Settle));
        ResponseCopy.CopyHead(version, message, context);
        if (ResponseCopy.IsStream(message, context))
            await ResponseCopy.BeginStreamAsync(message, context, stop.Token);
        Stream body = await message.Content.ReadAsStreamAsync(stop.Token);
        var kept = new ArrayBufferWriter<byte>();
        bool isComplete = false;
        while (!isComplete && kept.WrittenCount <= KeptAnswer.BodyLimit)
        {
            int read = await body.ReadAsync(kept.GetMemory(ChunkLength), stop.Token);
            kept.Advance(read);
            isComplete = read == 0 || kept.WrittenCount == context.Response.ContentLength;
            if (isComplete && kept.WrittenCount is > 0 and <= KeptAnswer.BodyLimit)
                await StoreUnlessHandedOverAsync(
                    write,
                    KeptAnswer.HeadOf(version, message) with
                    {
                        Body = kept.WrittenSpan.ToArray(),
                    }
                );
            if (read > 0)
                await context.Response.Body.WriteAsync(kept.WrittenMemory[^read..], stop.Token);
        }
        await body.CopyToAsync(context.Response.Body, stop.Token);
        ResponseCopy.CopyTrailers(message, context);
    }

    /// <summary>Stores the response that retries get.</summary>
    public Task StoreAsync(Write write, KeptAnswer answer) =>
        write.Remember(answer: answer) is { } record ? keys.PutAsync(record) : Task.CompletedTask;

    // A handover does not wait for streams, so the next gateway may own the file by now.
    private async Task StoreUnlessHandedOverAsync(Write write, KeptAnswer answer)
    {
        using IDisposable? writing = handover.TryBeginWrite();
        if (writing is not null)
            await StoreAsync(write, answer);
    }
}
