using System.Collections.Frozen;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>Compares the headers of two responses.</summary>
internal static class HeaderComparison
{
    private static readonly FrozenSet<string> Volatile = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Age",
        "Content-Digest",
        "Content-Encoding",
        "Content-MD5",
        "Digest",
        "Repr-Digest",
        "Request-Id",
        "Server-Timing",
        "Traceparent",
        "Tracestate",
        "X-Correlation-Id",
        "X-Powered-By",
        "X-Process-Time",
        "X-Request-Id",
        "X-Response-Time",
        "X-Runtime",
        "X-Trace-Id"
    );

    // Their values depend on the release's files, or on the moment.
    private static readonly FrozenSet<string> ComparedByPresence = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        HeaderNames.ETag,
        HeaderNames.Expires,
        HeaderNames.LastModified,
        HeaderNames.RetryAfter
    );

    public static void Run(ResponseSnapshot left, ResponseSnapshot right, ResponseComparison result, bool locatesNewResource)
    {
        if (locatesNewResource && left[HeaderNames.Location] is [{ } here] && right[HeaderNames.Location] is [{ } there])
            result.Values.PairLocations(here, there);
        if (left[HeaderNames.ETag] is [{ } tag] && right[HeaderNames.ETag] is [{ } otherTag])
            result.Values.Pair(tag, otherTag);
        IEnumerable<string> names = left.Headers.Concat(right.Headers).Select(header => header.Key);
        foreach (string name in names.Where(name => !IsIgnored(name) && left[name] != right[name]))
        {
            if (name.Equals(HeaderNames.SetCookie, StringComparison.OrdinalIgnoreCase))
                result.CompareText("header:Set-Cookie", DescribeCookies(left), DescribeCookies(right));
            else if (!ComparedByPresence.Contains(name) || left[name].Count == 0 || right[name].Count == 0)
                result.CompareText("header:" + NameIn(left, name), Join(left[name]), Join(right[name]));
        }
        foreach (string cookie in Cookies(left))
        {
            if (Cookies(right).FirstOrDefault(other => CookieName(other) == CookieName(cookie)) is { } other)
                result.Values.Pair(cookie.Split(';')[0].Trim(), other.Split(';')[0].Trim());
        }
    }

    private static bool IsIgnored(string name) =>
        TransferHeaders.Contains(name)
        || Volatile.Contains(name)
        || name.StartsWith("VM-", StringComparison.OrdinalIgnoreCase)
        || name.Contains("RateLimit", StringComparison.OrdinalIgnoreCase);

    private static string NameIn(ResponseSnapshot response, string name) =>
        response.Headers.FirstOrDefault(header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Key ?? name;

    private static string? Join(StringValues values) =>
        values.Count == 0 ? null : ResponseCopy.Printable(string.Join(", ", values.ToArray()));

    private static IEnumerable<string> Cookies(ResponseSnapshot response) => response[HeaderNames.SetCookie].OfType<string>();

    private static string CookieName(string cookie) => cookie.Split(';')[0].Split('=') is [var name, _, ..] ? name.Trim() : "";

    /// <summary>The names and attributes of the cookies in a fixed order, without values and expiry dates.</summary>
    private static string? DescribeCookies(ResponseSnapshot response) =>
        Join(Cookies(response).Select(DescribeCookie).Order(StringComparer.Ordinal).ToArray());

    private static string DescribeCookie(string cookie)
    {
        IEnumerable<string> attributes = cookie
            .Split(';', StringSplitOptions.TrimEntries)
            .Skip(1)
            .Where(attribute => attribute.Length > 0)
            .Select(attribute => attribute.ToLowerInvariant())
            .Select(attribute => attribute.StartsWith("expires=", StringComparison.Ordinal) ? "expires" : attribute);
        return string.Join("; ", [CookieName(cookie), .. attributes.Order(StringComparer.Ordinal)]);
    }
}
