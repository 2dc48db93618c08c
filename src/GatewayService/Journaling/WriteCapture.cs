using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http.Features;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Copies the start of a write's request and response while they pass.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A tap holds only memory.")]
internal sealed class WriteCapture(HttpContext context, WriteJournal journal, TimeProvider time)
{
    private BodyTap? _request;
    private BodyTap? _response;
    private IHttpResponseBodyFeature? _server;
    private DateTimeOffset? _time;

    /// <summary>The versions that may get the write. Guarded by the journal's lock.</summary>
    public Version[] Versions { get; set; } = [];

    /// <summary>Whether versions that start later may get the write too.</summary>
    public bool FollowsRoutes { get; init; }

    /// <summary>Whether it has a position in the journal's queue. Guarded by the journal's lock.</summary>
    public bool IsQueued { get; set; }

    /// <summary>The timestamp of <see cref="Acknowledge"/>.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The finished write; null if there is nothing to record.</summary>
    public TaskCompletionSource<CapturedWrite?> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Copies a request body that is streamed.</summary>
    public void TapRequest()
    {
        if (Grpc.IsCall(context.Request))
            return;
        // An earlier attempt that sent nothing may have read ahead.
        _request = context.Request.Body as BodyTap ?? new BodyTap(context.Request.Body);
        context.Request.Body = _request;
    }

    /// <summary>Copies the response body.</summary>
    public void TapResponse()
    {
        if (Grpc.IsCall(context.Request))
            return;
        _server = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        _response = new BodyTap(_server.Stream, Acknowledge);
        context.Features.Set<IHttpResponseBodyFeature>(new TappedResponse(_response, _server));
    }

    /// <summary>Fixes the write's position, before its client or the next write to its path can proceed.</summary>
    public void Acknowledge()
    {
        if (_time is not null)
            return;
        (_time, Acknowledged) = (time.GetUtcNow(), time.GetTimestamp());
        journal.Reserve(this);
    }

    /// <summary>Ends the capture.</summary>
    /// <param name="outcomes">The outcome at each version that got the request.</param>
    /// <param name="buffered">The request's body; null if it was streamed.</param>
    /// <param name="isResponseBroken">Whether the response may have been cut off.</param>
    public void Finish(IEnumerable<VersionWrite> outcomes, BufferedBody? buffered, bool isResponseBroken)
    {
        if (_server is not null)
            context.Features.Set(_server);
        VersionWrite[] kept = [.. outcomes.Where(write => write.Outcome is WriteOutcome.Committed or WriteOutcome.Unknown)];
        CapturedWrite? write = kept.Length == 0 ? null : Describe(kept, buffered, isResponseBroken);
        // The journal's queue may hold this capture for long, and does not count the taps' memory.
        _request = _response = null;
        journal.Finish(this, write);
    }

    private CapturedWrite Describe(VersionWrite[] outcomes, BufferedBody? buffered, bool isResponseBroken)
    {
        (HttpRequest request, HttpResponse response) = (context.Request, context.Response);
        bool hasBody = context.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: false };
        CapturedBody? sent =
            Grpc.IsCall(request) ? null
            : buffered is not null ? ReadStart(buffered)
            : _request?.Take(request.ContentLength, hasEnded: !hasBody);
        Version? responder = Version.TryParse(response.Headers[GatewayHeaders.Version], out Version? named) ? named : null;
        return new CapturedWrite(
            _time ?? time.GetUtcNow(),
            request.Method,
            RequestCopy.TargetOf(context),
            outcomes,
            responder,
            new CapturedMessage([.. request.Headers], sent),
            responder is null
                ? new CapturedMessage([], null)
                : new CapturedMessage([.. response.Headers], _response?.Take(response.ContentLength, !isResponseBroken))
        );
    }

    private static CapturedBody? ReadStart(BufferedBody body)
    {
        try
        {
            byte[] start = new byte[Math.Min(body.Length, BodyTap.Limit)];
            using Stream stream = body.OpenRead();
            stream.ReadExactly(start);
            return new CapturedBody(start, start.Length == body.Length);
        }
        catch (IOException)
        {
            return null;
        }
    }

    // The base class would neither start nor complete the server's response.
    private sealed class TappedResponse(Stream tap, IHttpResponseBodyFeature server) : StreamResponseBodyFeature(tap, server)
    {
        public override Task StartAsync(CancellationToken cancellationToken = default) =>
            PriorFeature!.StartAsync(cancellationToken);

        public override Task CompleteAsync() => PriorFeature!.CompleteAsync();
    }
}
