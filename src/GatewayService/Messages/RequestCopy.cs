using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace VersionManager.GatewayService.Messages;

/// <summary>Copies a client's target and headers into an upstream request without normalizing them.</summary>
internal static class RequestCopy
{
    private static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>The path and query as the client sent them.</summary>
    public static string TargetOf(HttpContext context)
    {
        string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (target.StartsWith('/'))
            return target;
        // The absolute form (http://host/path), or the asterisk of OPTIONS.
        int scheme = target.IndexOf("://", StringComparison.Ordinal);
        int path = scheme < 0 ? -1 : target.IndexOfAny(['/', '?'], scheme + "://".Length);
        return path < 0 ? "/"
            : target[path] == '?' ? "/" + target[path..]
            : target[path..];
    }

    /// <summary>Joins <c>http://ADDRESS:PORT</c> and a target.</summary>
    public static Uri Address(string prefix, string target)
    {
        // An HTTP/2 path can contain bytes that would split an HTTP/1.1 request line.
        if (target.AsSpan().ContainsAnyExceptInRange('!', '~'))
            target = string.Concat(target.Select(c => c is >= '!' and <= '~' ? c.ToString() : Uri.HexEscape(c)));
        return new Uri(prefix + target, Verbatim);
    }

    /// <summary>Copies the end-to-end headers.</summary>
    /// <returns>The content with its headers. It is created if a request without a body has content headers.</returns>
    public static HttpContent? CopyHeaders(HttpRequest request, HttpRequestMessage message, HttpContent? content)
    {
        foreach ((string name, StringValues values) in request.Headers)
        {
            if (TransferHeaders.IsHopByHop(name) || TryAdd(message.Headers, name, values))
                continue;
            content ??= new ByteArrayContent([]);
            TryAdd(content.Headers, name, values);
        }
        // The HTTP client would add a second Host to one that it cannot parse.
        if (message.Headers.Host is null)
            message.Headers.Remove(HeaderNames.Host);
        if (content is BufferedContent && request.Headers.Expect.Count > 0)
            message.Headers.Remove(HeaderNames.Expect);
        if (message.Version == HttpVersion.Version20 && request.Headers.TE == "trailers")
            message.Headers.TryAddWithoutValidation(HeaderNames.TE, "trailers");
        return content;
    }

    private static bool TryAdd(System.Net.Http.Headers.HttpHeaders headers, string name, StringValues values) =>
        values.Count == 1
            ? headers.TryAddWithoutValidation(name, values[0])
            : headers.TryAddWithoutValidation(name, values.ToArray());
}
