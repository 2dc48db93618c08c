using System.Buffers;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Translation;
using VersionManager.GatewayService.Upstream;

namespace VersionManager.GatewayService.Comparison;

/// <summary>The result of sending a copy of a request.</summary>
/// <param name="Response">The response; null if there was none.</param>
/// <param name="Latency">The time until its headers arrived, or until the failure.</param>
/// <param name="Failure">What the version did instead of responding, or of completing its body.</param>
internal sealed record MirrorReply(ResponseSnapshot? Response, TimeSpan Latency, string? Failure = null)
{
    /// <summary>Whether the version has certainly not seen the request.</summary>
    public bool IsUnsent { get; init; }
}

/// <summary>Sends copies of requests, over connections that no client's request uses.</summary>
internal sealed class MirrorSender : IDisposable
{
    private const int ChunkBytes = 16 << 10;

    private readonly UpstreamClient _upstream;
    private readonly TranslatorClient _translators;
    private readonly Route _shadow;
    private readonly LiveRoutes _routes;
    private readonly IdMap _ids;
    private readonly MirrorOptions _options;
    private readonly TimeProvider _time;

    public MirrorSender(Route shadow, LiveRoutes routes, IdMap ids, MirrorOptions options, TimeProvider time)
    {
        (_shadow, _routes, _ids, _options, _time) = (shadow, routes, ids, options, time);
        _upstream = new UpstreamClient(time);
        // With these limits no body goes to a file.
        var bodies = new BodyOptions
        {
            Memory = options.MaxRequestBytes,
            Largest = options.MaxRequestBytes,
            All = options.MaxRequestBytes,
        };
        _translators = new TranslatorClient(_upstream, new BodyReader(Path.GetTempPath(), bodies), time);
    }

    /// <summary>Sends a request to the shadow, with the shadow's ids.</summary>
    public Task<MirrorReply> SendToShadowAsync(Exchange exchange) => SendAsync(exchange, _shadow, CancellationToken.None);

    /// <summary>Sends a read to the active version again; null if that gives no complete response.</summary>
    public async Task<ResponseSnapshot?> RepeatAsync(Exchange exchange)
    {
        // It counts as in flight, so that a cutover's fence covers it.
        if (exchange is not { IsRepeatable: true, Source: { } source } || !_routes.TryEnter(source))
            return null;
        try
        {
            return (await SendAsync(exchange, source, source.Use.CutOff)).Response is { Body: not null } response
                ? response
                : null;
        }
        finally
        {
            source.Use.Undo();
        }
    }

    public void Dispose() => _upstream.Dispose();

    private async Task<MirrorReply> SendAsync(Exchange exchange, Route route, CancellationToken cutOff)
    {
        TimeSpan timeout = _options.Timeout + (2 * exchange.Latency);
        using var limited = new CancellationTokenSource(timeout, _time);
        using CancellationTokenRegistration registration = cutOff.Register(limited.Cancel);
        long started = _time.GetTimestamp();
        try
        {
            IReadOnlyList<Route> chain = TranslationChain.Find(_routes.Current, route, exchange.Interface, out string? reason);
            TranslatedRequest request = Copy(exchange, toShadow: ReferenceEquals(route, _shadow));
            using TranslationResult translation =
                reason is not null ? new(null, reason, null)
                : chain.Count == 0 ? new(request, null, null)
                : await TranslateAsync(request, chain, limited.Token);
            if (translation.Request is not { } translated)
                return new MirrorReply(null, default, $"got no translation ({translation.Cannot ?? translation.Failure})");
            if (
                !exchange.IsWrite
                && RequestRules.IsSafe(request.Method)
                && !RequestRules.IsSafe(translated.Method)
                && chain.Count > 0
            )
            {
                if (route.Rules.Classify(translated.Method, IdMap.PathOf(translated.Target)) != RequestKind.Read)
                    return new MirrorReply(null, default, "would get this read as a write from its translator");
            }
            using HttpRequestMessage message = ToMessage(translated, route, exchange);
            using HttpResponseMessage response = await _upstream.Invoker.SendAsync(message, limited.Token);
            MirrorReply reply = await ReadAsync(response, _time.GetElapsedTime(started), limited.Token);
            if (exchange.IsWrite && message is { Version.Major: 2, Content: BufferedContent content })
                await CompleteUploadAsync(content, response, limited.Token);
            return chain.Count == 0 ? reply : await TranslateBackAsync(translated, response, reply, limited.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException or IOException)
        {
            string failure =
                e is OperationCanceledException ? $"did not respond within {timeout.TotalSeconds:0.#} s"
                : UpstreamClient.IsUnsent(e) ? "could not be reached"
                : UpstreamClient.IsInvalidResponse(e) ? "sent an invalid response"
                : "closed the connection without a response";
            return new MirrorReply(null, _time.GetElapsedTime(started), failure) { IsUnsent = UpstreamClient.IsUnsent(e) };
        }
    }

    /// <summary>
    /// An HTTP/2 server can respond before it reads the request. Disposing of an unfinished response would reset the stream, and
    /// the server would drop the rest of the write.
    /// </summary>
    private static async Task CompleteUploadAsync(
        BufferedContent content,
        HttpResponseMessage response,
        CancellationToken cancellationToken
    )
    {
        try
        {
            Stream rest = await response.Content.ReadAsStreamAsync(cancellationToken);
            await rest.CopyToAsync(Stream.Null, cancellationToken);
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException or IOException)
        {
            // The reply already says that the body is oversized or incomplete.
        }
        await content.WaitForUploadAsync(cancellationToken);
    }

    private TranslatedRequest Copy(Exchange exchange, bool toShadow)
    {
        List<KeyValuePair<string, string[]>> headers = [new(GatewayHeaders.Mirrored, [toShadow ? "shadow" : "repeat"])];
        foreach ((string name, StringValues values) in exchange.Headers)
        {
            if (
                TransferHeaders.IsHopByHop(name)
                || Is(name, HeaderNames.ContentLength)
                || Is(name, HeaderNames.Expect)
                || Is(name, GatewayHeaders.Mirrored)
            )
                continue;
            headers.Add(new(name, [.. values.Select(value => toShadow ? TranslateHeader(name, value!) : value!)]));
        }
        bool isForm = exchange[HeaderNames.ContentType].ToString().Contains("urlencoded", StringComparison.OrdinalIgnoreCase);
        byte[] body = TranslateBody(exchange.Body ?? default, isForm);
        string target = toShadow ? _ids.TranslateTarget(exchange.Target) : exchange.Target;
        return new TranslatedRequest(exchange.Method, target, headers, new BufferedBody(body, null, body.Length, null), []);
    }

    private static bool Is(string name, string header) => name.Equals(header, StringComparison.OrdinalIgnoreCase);

    private static bool DescribesOrigin(string name) =>
        Is(name, HeaderNames.Host)
        || Is(name, "Forwarded")
        || Is(name, GatewayHeaders.Mirrored)
        || name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase);

    private string TranslateHeader(string name, string value) =>
        Is(name, HeaderNames.Cookie) ? _ids.TranslateCookies(value)
        : DescribesOrigin(name) || Is(name, HeaderNames.UserAgent) ? value
        : _ids.Translate(value);

    private byte[] TranslateBody(ReadOnlyMemory<byte> body, bool isForm)
    {
        // Binary formats have lengths and checksums that a replacement would break.
        if (body.Length is > 0 and <= ResponseSnapshot.MaxBodyBytes && !body.Span.Contains((byte)0) && Utf8.IsValid(body.Span))
        {
            string text = Encoding.UTF8.GetString(body.Span);
            if (_ids.Translate(text, isForm) is var translated && translated != text)
                return Encoding.UTF8.GetBytes(translated);
        }
        return MemoryMarshal.TryGetArray(body, out ArraySegment<byte> part) && part.Array?.Length == part.Count
            ? part.Array
            : body.ToArray();
    }

    private async Task<TranslationResult> TranslateAsync(
        TranslatedRequest request,
        IReadOnlyList<Route> chain,
        CancellationToken cancellationToken
    )
    {
        TranslatedRequest content = request with
        {
            Headers = [.. request.Headers.Where(header => TranslatorMessages.IsContent(header.Key))],
        };
        TranslationResult result = await _translators.TranslateAsync(content, chain, cancellationToken);
        if (result.Request is not { } translated)
            return result;
        KeyValuePair<string, string[]>[] headers =
        [
            .. translated.Headers.Where(header => !DescribesOrigin(header.Key)),
            .. request.Headers.Where(header => DescribesOrigin(header.Key)),
        ];
        return result with { Request = translated with { Headers = headers } };
    }

    // Translators of running versions get the bounded copy, never the shadow's stream.
    private async Task<MirrorReply> TranslateBackAsync(
        TranslatedRequest request,
        HttpResponseMessage response,
        MirrorReply reply,
        CancellationToken cancellationToken
    )
    {
        if (reply.Response?.Body is not { } body)
            return reply;
        using HttpContent original = response.Content;
        response.Content = new ReadOnlyMemoryContent(body);
        foreach ((string name, System.Net.Http.Headers.HeaderStringValues values) in original.Headers.NonValidated)
            response.Content.Headers.TryAddWithoutValidation(name, values);
        (HttpResponseMessage answer, string? cannot) = await _translators.AnswerAsync(request, response, cancellationToken);
        using (answer)
        {
            return cannot is not null ? reply with { Failure = $"sent a response that cannot be translated ({cannot})" }
                : answer == response ? reply
                : await ReadAsync(answer, reply.Latency, cancellationToken);
        }
    }

    private static HttpRequestMessage ToMessage(TranslatedRequest request, Route route, Exchange exchange)
    {
        var message = new HttpRequestMessage(HttpMethod.Parse(request.Method), RequestCopy.Address(route.Prefix, request.Target))
        {
            Version = route.UsesHttp2 || exchange.IsGrpc ? HttpVersion.Version20 : HttpVersion.Version11,
            Content =
                exchange.Body is null && request.Body.Length == 0 ? null : new BufferedContent(request.Body, static () => { }),
        };
        foreach ((string name, string[] values) in request.Headers)
        {
            if (!message.Headers.TryAddWithoutValidation(name, values))
                (message.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, values);
        }
        // The HTTP client would add a second Host to one that it cannot parse.
        if (message.Headers.Host is null)
            message.Headers.Remove(HeaderNames.Host);
        if (exchange.IsGrpc)
            message.Headers.TryAddWithoutValidation(HeaderNames.TE, "trailers");
        return message;
    }

    private static async Task<MirrorReply> ReadAsync(
        HttpResponseMessage response,
        TimeSpan latency,
        CancellationToken cancellationToken
    )
    {
        var body = new BoundedBuffer(ResponseSnapshot.MaxBodyBytes);
        byte[] chunk = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        string? failure = null;
        try
        {
            Stream stream = await response.Content.ReadAsStreamAsync(cancellationToken);
            for (int read; !body.HasOverflowed && (read = await stream.ReadAsync(chunk, cancellationToken)) > 0; )
                body.Append(chunk.AsSpan(0, read), response.Content.Headers.ContentLength);
            if (body.HasOverflowed)
                failure = $"sent a body of more than {ResponseSnapshot.MaxBodyBytes} bytes";
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException or IOException)
        {
            failure = "did not complete its body";
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
        return new MirrorReply(ResponseSnapshot.Of(response, failure is null ? body.Content : null), latency, failure);
    }
}
