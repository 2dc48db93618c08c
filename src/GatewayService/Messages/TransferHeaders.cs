using System.Collections.Frozen;

namespace VersionManager.GatewayService.Messages;

/// <summary>The headers of a message's transfer, not of its content (RFC 9110, section 7.6.1).</summary>
internal static class TransferHeaders
{
    /// <summary>The limit for all headers of a request or response.</summary>
    public const int MaxTotalBytes = 128 << 10;

    private static readonly FrozenSet<string> HopByHop = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Connection",
        "Keep-Alive",
        "Proxy-Connection",
        "Upgrade",
        "HTTP2-Settings",
        "TE",
        "Transfer-Encoding"
    );
    private static readonly FrozenSet<string> PerMessage = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Host",
        "Trailer",
        "Content-Length",
        "Expect",
        "Date",
        "Server"
    );

    /// <summary>Whether the header applies to one connection, and is never forwarded.</summary>
    public static bool IsHopByHop(string name) => HopByHop.Contains(name);

    /// <summary>Whether the header is left out when a message is stored or translated.</summary>
    public static bool Contains(string name) => IsHopByHop(name) || PerMessage.Contains(name);

    /// <summary>The headers of a message and its content, without transfer headers.</summary>
    public static IEnumerable<KeyValuePair<string, string[]>> Without(HttpResponseMessage message) =>
        message
            .Headers.NonValidated.Concat(message.Content.Headers.NonValidated)
            .Where(header => !Contains(header.Key))
            .Select(header => KeyValuePair.Create(header.Key, (string[])[.. header.Value]));
}
