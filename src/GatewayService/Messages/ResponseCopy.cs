using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace VersionManager.GatewayService.Messages;

/// <summary>Copies an upstream response to the client without normalizing it.</summary>
internal static class ResponseCopy
{
    // Kestrel refuses to send these in a header. The tab is allowed.
    private static readonly SearchValues<char> Controls = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Select(code => (char)code).Where(c => c != '\t'),
        '\x7f',
    ]);

    /// <summary>Streams a whole response.</summary>
    public static async Task SendAsync(
        Version version,
        HttpResponseMessage message,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        CopyHead(version, message, context);
        if (IsStream(message, context))
            await BeginStreamAsync(message, context, cancellationToken);
        Stream body = await message.Content.ReadAsStreamAsync(cancellationToken);
        await body.CopyToAsync(context.Response.Body, cancellationToken);
        CopyTrailers(message, context);
    }

    /// <summary>Copies the status line and the headers, and names the version that sent them.</summary>
    public static void CopyHead(Version version, HttpResponseMessage message, HttpContext context)
    {
        IHttpResponseFeature response = context.Features.GetRequiredFeature<IHttpResponseFeature>();
        (response.StatusCode, response.ReasonPhrase) = ((int)message.StatusCode, message.ReasonPhrase);
        CopyHeaders(message, response.Headers);
        response.Headers[GatewayHeaders.Version] = version.ToString();
    }

    /// <summary>Copies the end-to-end headers.</summary>
    public static void CopyHeaders(HttpResponseMessage message, IHeaderDictionary headers)
    {
        Copy(message.Headers, headers);
        Copy(message.Content.Headers, headers);
        if (
            message.StatusCode is < HttpStatusCode.OK or HttpStatusCode.NoContent or HttpStatusCode.ResetContent
            || message.Headers.NonValidated.Contains(HeaderNames.TransferEncoding)
        )
            headers.ContentLength = null;
    }

    /// <summary>Copies the trailers after the body has been read. Kestrel sends trailers only over HTTP/2.</summary>
    public static void CopyTrailers(HttpResponseMessage message, HttpContext context)
    {
        if (
            HttpProtocol.IsHttp2(context.Request.Protocol)
            && context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers is { IsReadOnly: false } trailers
        )
            Copy(message.TrailingHeaders, trailers);
    }

    /// <summary>Whether a body of unknown length follows the headers, which have been copied.</summary>
    public static bool IsStream(HttpResponseMessage message, HttpContext context) =>
        context.Response.ContentLength is null && Grpc.StatusOf(message) is null;

    /// <summary>Waits for the body. If it is not there yet, the client gets the headers first, as event streams need.</summary>
    public static async Task BeginStreamAsync(
        HttpResponseMessage message,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        Stream body = await message.Content.ReadAsStreamAsync(cancellationToken);
        Task readable = body.ReadAsync(Memory<byte>.Empty, cancellationToken).AsTask();
        await (readable.IsCompleted ? readable : Task.WhenAll(readable, context.Response.Body.FlushAsync(cancellationToken)));
    }

    private static void Copy(HttpHeaders source, IHeaderDictionary target)
    {
        foreach ((string name, HeaderStringValues values) in source.NonValidated)
        {
            if (TransferHeaders.IsHopByHop(name))
                continue;
            if (values.Count == 1)
                target[name] = Printable(values.ToString());
            else
                target[name] = name == HeaderNames.ContentLength ? [values.First()] : values.Select(Printable).ToArray();
        }
    }

    /// <summary>Replaces control characters in a header value by spaces (RFC 9110, section 5.5).</summary>
    public static string Printable(string value) =>
        value.AsSpan().ContainsAny(Controls) ? string.Concat(value.Select(c => Controls.Contains(c) ? ' ' : c)) : value;
}
