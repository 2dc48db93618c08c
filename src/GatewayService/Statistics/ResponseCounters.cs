using System.Net.Http.Headers;
using Microsoft.Net.Http.Headers;
using VersionManager.Contracts.Health;

namespace VersionManager.GatewayService.Statistics;

/// <summary>Counts the responses of one <see cref="RouteCount"/>, and the sizes of their bodies.</summary>
internal sealed class ResponseCounters
{
    private readonly long[] _plain = new long[BodySizes.Buckets];
    private readonly long[] _compressed = new long[BodySizes.Buckets];

    /// <summary>The meter's lock guards it.</summary>
    public long Count { get; set; }

    /// <summary>Null if no body was measured.</summary>
    public BodySizes? ReadBodies() =>
        (Copy(_plain), Copy(_compressed)) is var (plain, compressed) && (plain ?? compressed) is not null
            ? new(plain, compressed)
            : null;

    /// <summary>Counts a body by its announced length, or else when it is read. That replaces the response's content.</summary>
    public void MeasureBody(HttpResponseMessage response)
    {
        HttpContentHeaders headers = response.Content.Headers;
        string type = ValueOf(headers, HeaderNames.ContentType);

        // A stream may have no events, and gRPC reports a client's errors with 200 and no body.
        if (
            type.StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase)
            || type.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase)
        )
            return;

        string encoding = ValueOf(headers, HeaderNames.ContentEncoding);
        if (!response.Headers.NonValidated.Contains(HeaderNames.TransferEncoding) && headers.ContentLength is { } length)
            Record(length, encoding);
        else
            MeasureWhenRead(response, encoding);
    }

    private static long[]? Copy(ReadOnlySpan<long> counts) => counts.ContainsAnyExcept(0) ? counts.TrimEnd(0).ToArray() : null;

    private static string ValueOf(HttpHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out HeaderStringValues values) ? values.ToString() : "";

    private void MeasureWhenRead(HttpResponseMessage response, string encoding) =>
        response.Content = new MeasuredContent(response.Content, bytes => Record(bytes, encoding));

    private void Record(long bytes, string encoding)
    {
        // The size of an empty body in each format.
        int framing = encoding switch
        {
            "gzip" => 20,
            "zstd" => 9,
            "deflate" => 8,
            "br" => 2,
            _ => 0,
        };
        long[] counts = encoding is "" or "identity" ? _plain : _compressed;
        Interlocked.Increment(ref counts[BodySizes.BucketOf(bytes < BodySizes.Large ? bytes - framing : bytes)]);
    }
}
