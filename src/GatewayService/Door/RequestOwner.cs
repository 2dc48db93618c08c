using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Net.Http.Headers;
using VersionManager.GatewayService.Canaries;

namespace VersionManager.GatewayService.Door;

/// <summary>Identifies who sent a request, so that an idempotency key never returns another user's response.</summary>
internal static class RequestOwner
{
    // Hashing all headers would reject honest retries, whose trace ids, dates and attempt counters differ.
    private static readonly SearchValues<string> CredentialWords = SearchValues.Create(
        [
            "auth",
            "cookie",
            "token",
            "key",
            "secret",
            "session",
            "jwt",
            "cert",
            "user",
            "email",
            "account",
            "tenant",
            "identity",
            "principal",
            "client-id",
        ],
        StringComparison.OrdinalIgnoreCase
    );

    // Authorization is part of the key's fingerprint.
    private static readonly HashSet<string> Ignored = new(StringComparer.OrdinalIgnoreCase)
    {
        HeaderNames.Authorization,
        HeaderNames.UserAgent,
        "Sec-Fetch-User",
        IdempotencyKey.Header,
    };

    /// <summary>Whether a header's name suggests that it identifies the client.</summary>
    public static bool MayBeCredential(string header) => header.AsSpan().ContainsAny(CredentialWords);

    /// <summary>A hash of the host name, the exact target and the credentials.</summary>
    public static string Of(ClientRequest request)
    {
        string text = string.Join('\n', [request.Context.Request.Host.Host, request.Target, .. Credentials(request)]);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    /// <summary>Whether a request may use a record. One without an owner matches only requests without credentials.</summary>
    public static bool Matches(ClientRequest request, string? owner) =>
        owner is null ? !Credentials(request).Any() : owner == Of(request);

    private static IEnumerable<string> Credentials(ClientRequest request) =>
        request
            .Context.Request.Headers.Where(header =>
                header.Key.AsSpan().ContainsAny(CredentialWords) && !Ignored.Contains(header.Key)
            )
            .Select(header => Credential(header.Key.ToUpperInvariant(), header.Value.ToString()))
            .OfType<string>()
            .Order(StringComparer.Ordinal);

    // A client may receive the canary cookie between a write and its retry.
    private static string? Credential(string name, string value) =>
        (name == "COOKIE" ? CanaryCookie.WithoutIssued(value) : value) is { } own ? $"{name}:{own}" : null;
}
