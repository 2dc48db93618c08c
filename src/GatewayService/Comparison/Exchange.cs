using Microsoft.Extensions.Primitives;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Comparison;

/// <summary>A copy of a client's request, and of the response that the client got.</summary>
internal sealed class Exchange
{
    public required string Method { get; init; }

    public required string Target { get; init; }

    public required KeyValuePair<string, StringValues>[] Headers { get; init; }

    public required bool IsWrite { get; init; }

    public required bool IsGrpc { get; init; }

    /// <summary>The client's interface; null for every version's.</summary>
    public required Version? Interface { get; init; }

    /// <summary>The timestamp at which the request arrived.</summary>
    public required long Began { get; init; }

    /// <summary>The timestamp at which it was queued, before the client had the whole response.</summary>
    public long Ended { get; set; }

    /// <summary>The body; null if the request cannot have one.</summary>
    public ReadOnlyMemory<byte>? Body { get; set; }

    public ResponseSnapshot Response { get; set; } = null!;

    /// <summary>The time from the end of the request to the response's headers.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>The version that responded; null if its response is not to be compared.</summary>
    public Route? Source { get; set; }

    /// <summary>For a read: the <see cref="WriteActivity.Mark"/> at its start.</summary>
    public long Mark { get; set; }

    /// <summary>For a read: whether a write was in flight at the same time.</summary>
    public bool RacedWrite { get; set; }

    /// <summary>For a write: its entry in <see cref="WriteActivity"/>.</summary>
    public LinkedListNode<long>? Ticket { get; set; }

    /// <summary>The bytes that it takes of the queue's memory.</summary>
    public int Reserved { get; set; }

    public string Path => field ??= IdMap.PathOf(Target);

    /// <summary>Whether it may be sent to the active version again.</summary>
    public bool IsRepeatable => !IsWrite && Method is "GET" or "HEAD" && Body is not { IsEmpty: false };

    /// <summary>The values of a request header.</summary>
    public StringValues this[string name] =>
        Array.Find(Headers, header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;

    /// <summary>Whether the request has a cookie that an earlier response introduced.</summary>
    public bool ReturnsCookieOf(Exchange earlier) =>
        earlier.Response["Set-Cookie"] is { Count: > 0 } set
        && set.Select(cookie => CookieComparison.Returned(cookie!))
            .Any(cookie => HasCookie(cookie) && !earlier.HasCookie(cookie));

    /// <summary>The approximate memory of headers, in bytes.</summary>
    public static int SizeOf(KeyValuePair<string, StringValues>[] headers)
    {
        const int Overhead = 64;
        int size = 0;
        foreach ((string name, StringValues values) in headers)
        {
            foreach (string? value in values)
                size += Overhead + (sizeof(char) * (name.Length + (value?.Length ?? 0)));
        }
        return size;
    }

    private bool HasCookie(string cookie) => this["Cookie"].ToString().Contains(cookie, StringComparison.Ordinal);
}
