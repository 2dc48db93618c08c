using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Handover;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Problems;

namespace VersionManager.GatewayService.Comparison;

/// <summary>
/// Copies one request and its response while the client is served. The copy is queued before the client has the whole response,
/// so that the client's next request is queued after it.
/// </summary>
internal sealed class ExchangeCapture : IDisposable
{
    private const int Overhead = 1024;

    private static readonly BoundedBuffer Released = new(0);

    private readonly Lock _gate = new();
    private readonly HttpContext _context;
    private readonly MirrorSession _session;
    private readonly Exchange _exchange;
    private readonly long? _requestLength;
    private readonly bool _hasBody;
    private readonly bool _beganDuringCopy;
    private BoundedBuffer _request;
    private BoundedBuffer _response;
    private ResponseSnapshot? _head;
    private ITimer? _streamTimer;
    private long? _requestEnded;
    private bool _lacksMemory;
    private bool _isFinished;

    public ExchangeCapture(HttpContext context, MirrorSession session, Exchange exchange)
    {
        (_context, _session, _exchange) = (context, session, exchange);
        _beganDuringCopy = session.Stage == MirrorStage.Count;
        _request = new BoundedBuffer(session.Options.MaxRequestBytes, TryReserve);
        _response = new BoundedBuffer(ResponseSnapshot.MaxBodyBytes, TryReserve);
        _lacksMemory = !TryReserve(Overhead + (sizeof(char) * exchange.Target.Length) + Exchange.SizeOf(exchange.Headers));
        _requestLength = context.Request.ContentLength;
        _hasBody = context.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: false };
        if (!_hasBody)
            _requestEnded = exchange.Began;
        else if (!TryCopyArrivedBody(context.Request))
            context.Request.Body = new RequestTee(context.Request.Body, this);
        IHttpResponseBodyFeature body = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        context.Features.Set<IHttpResponseBodyFeature>(new ResponseTee(body, this));
    }

    public void OnRequestBytes(ReadOnlySpan<byte> bytes, bool isEnd)
    {
        lock (_gate)
        {
            if (_isFinished)
                return;
            _request.Append(bytes, _requestLength);
            if (isEnd || _request.Length == _requestLength)
                _requestEnded ??= _session.Time.GetTimestamp();
        }
    }

    public void OnResponseBytes(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (_isFinished || !TryTakeHead())
                return;
            long? length = _context.Response.ContentLength;
            _response.Append(bytes, length);
            // A gRPC call ends with its trailers.
            if (_response.HasOverflowed || (_response.Length == length && !_exchange.IsGrpc))
                Finish(_response.Content);
            else
                _streamTimer ??= _session.Time.CreateTimer(
                    _ => OnStream(),
                    null,
                    _session.Options.StreamAfter,
                    Timeout.InfiniteTimeSpan
                );
        }
    }

    /// <summary>Called when the gateway has nothing more to send.</summary>
    public void OnEnd()
    {
        lock (_gate)
        {
            if (_isFinished || !TryTakeHead())
                return;
            bool isBroken =
                _context.RequestAborted.IsCancellationRequested
                || (_context.GetForwarderErrorFeature() is not null && _response.Length > 0)
                || (_response.Length < _context.Response.ContentLength && _exchange.Method != "HEAD" && _head!.Status != 304);
            if (_exchange.IsGrpc && _context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers["grpc-status"] is [_] status)
                _head = _head! with { Headers = [.. _head.Headers, new("grpc-status", status)] };
            Finish(isBroken ? null : _response.Content);
        }
    }

    public void Dispose() => OnEnd();

    private void OnStream()
    {
        lock (_gate)
        {
            if (!_isFinished)
                Finish(null);
        }
    }

    private bool TryReserve(int bytes) => _session.TryReserve(_exchange, bytes);

    // Replacing the body's stream would cost a small request a second packet to the application.
    private bool TryCopyArrivedBody(HttpRequest request)
    {
        // The gateway lifts the minimum rate of these requests, and Kestrel allows that only before the first read.
        if (_exchange.IsGrpc || _session.StreamsRequests)
            _context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        ReadResult read;
        try
        {
            if (_requestLength is null || request.Headers.Expect.Count > 0 || !request.BodyReader.TryRead(out read))
                return false;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The next reader gets the same error.
            return false;
        }
        if (read.IsCompleted)
        {
            foreach (ReadOnlyMemory<byte> segment in read.Buffer)
                OnRequestBytes(segment.Span, isEnd: false);
        }
        request.BodyReader.AdvanceTo(read.Buffer.Start);
        return read.IsCompleted;
    }

    /// <returns>False if the client gets no response of the application. The capture is then finished.</returns>
    private bool TryTakeHead()
    {
        if (_head is not null)
            return true;
        IHeaderDictionary headers = _context.Response.Headers;
        bool isForeign = _context.Features.Get<KeptAnswer>() is not null || HandoverToken.IsAttached(_context);
        if (isForeign || !headers.ContainsKey(GatewayHeaders.Version))
        {
            Abandon(!isForeign && MayHaveBeenApplied() ? "The outcome of a write in the active version is unknown." : null);
            return false;
        }
        var copy = new KeyValuePair<string, StringValues>[headers.Count];
        headers.CopyTo(copy, 0);
        _head = new ResponseSnapshot(_context.Response.StatusCode, copy, null);
        _lacksMemory |= !TryReserve(Exchange.SizeOf(copy));
        _exchange.Latency = _session.Time.GetElapsedTime(_requestEnded ?? _exchange.Began);
        return true;
    }

    private bool MayHaveBeenApplied() =>
        _context.Features.Get<GatewayProblem>() is { } problem
            ? problem.Code == GatewayProblemCode.StateUnwritable
                || problem.Versions?.Any(version => version.Outcome is WriteOutcome.Committed or WriteOutcome.Unknown) == true
            : _exchange.IsGrpc || (_requestEnded is not null && _context.Response.StatusCode != StatusCodes.Status400BadRequest);

    private void Finish(ReadOnlyMemory<byte>? responseBody)
    {
        if (_requestEnded is null || _request.HasOverflowed || _lacksMemory)
        {
            Abandon(_head!.Status is >= 400 and < 500 ? null : WhyNotCopied());
            return;
        }
        _exchange.Body = _hasBody ? _request.Content : null;
        _exchange.Response = _head! with { Body = responseBody };
        Close();
        _session.Submit(_exchange, _beganDuringCopy);
    }

    private string WhyNotCopied() =>
        Math.Max(_request.Length, _requestLength ?? 0) > _session.Options.MaxRequestBytes
            ? $"The body of a write had more than {_session.Options.MaxRequestBytes} bytes."
        : _requestEnded is null ? "A write was a stream, or got its response before its body had arrived."
        : "A write did not fit into the mirror's queue.";

    private void Abandon(string? whyWriteIsLost)
    {
        Close();
        _session.Discard(_exchange, whyWriteIsLost);
    }

    private void Close()
    {
        _isFinished = true;
        _streamTimer?.Dispose();
        // A stream keeps its capture for as long as it lasts.
        _request = _response = Released;
        if (_exchange.IsWrite)
            _session.Writes.End();
    }
}
