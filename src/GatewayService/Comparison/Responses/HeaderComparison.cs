using System.Collections.Frozen;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using VersionManager.Contracts.Comparisons;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>Compares the headers of two responses, except their cookies.</summary>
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
        // ASP.NET Core adds this header to a response with a new antiforgery cookie.
        if (result.Tolerated.GetValueOrDefault(CookieComparison.Field) == NoisyField.UnreadableCookie)
            names = names.Where(name => name != HeaderNames.XFrameOptions || left[name].Count > 0);
        foreach (string name in names.Where(name => !IsIgnored(name) && left[name] != right[name]))
        {
            if (!ComparedByPresence.Contains(name) || left[name].Count == 0 || right[name].Count == 0)
                result.CompareText("header:" + NameIn(left, name), Join(left[name]), Join(right[name]));
        }
    }

    private static bool IsIgnored(string name) =>
        TransferHeaders.Contains(name)
        || name.Equals(HeaderNames.SetCookie, StringComparison.OrdinalIgnoreCase)
        || Volatile.Contains(name)
        || name.StartsWith("VM-", StringComparison.OrdinalIgnoreCase)
        || name.Contains("RateLimit", StringComparison.OrdinalIgnoreCase);

    private static string NameIn(ResponseSnapshot response, string name) =>
        response.Headers.FirstOrDefault(header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Key ?? name;

    private static string? Join(StringValues values) =>
        values.Count == 0 ? null : ResponseCopy.Printable(string.Join(", ", values.ToArray()));
}
