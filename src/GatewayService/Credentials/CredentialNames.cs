using System.Buffers;
using System.Text.RegularExpressions;
using VersionManager.GatewayService.Door;

namespace VersionManager.GatewayService.Credentials;

/// <summary>What happens to a value that may be either a credential or ordinary data.</summary>
internal enum Doubt
{
    /// <summary>It stays, because a repair needs fields such as <c>key</c>, <c>author</c> or the id of a cart.</summary>
    Keep,

    /// <summary>It is masked too.</summary>
    Mask,
}

/// <summary>Recognizes the names of credentials.</summary>
internal static partial class CredentialNames
{
    private static readonly SearchValues<string> ShortNames = SearchValues.Create(
        ["auth", "oauth", "pass", "userpass", "pw", "pin", "otp", "totp", "sess", "sid", "sig"],
        StringComparison.OrdinalIgnoreCase
    );

    private static readonly SearchValues<string> DoubtfulWords = SearchValues.Create(
        ["auth", "key", "pass", "sess"],
        StringComparison.OrdinalIgnoreCase
    );

    [GeneratedRegex(
        "passw|passphrase|passcode|pwd|secret|token|credential|authorization|cookie|sess(?:ion|id|key)|jwt|signature|bearer"
            + "|[cx]srf|cv[vc]|card[-_ ]?n(?:umber|o)"
            + "|(?:api|access|private|auth|license|signing|encryption|master|ssh|subscription)[-_ ]?key",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Word { get; }

    [GeneratedRegex("[A-Z]?[a-z]+|[A-Z]+(?![a-z])")]
    private static partial Regex Part { get; }

    /// <summary>Whether a field's name, or any text, mentions a credential.</summary>
    public static bool IsSecret(string name, Doubt doubt) =>
        Word.IsMatch(name)
        || (doubt == Doubt.Mask && name.AsSpan().ContainsAny(DoubtfulWords))
        || Part.Matches(name).Any(part => ShortNames.Contains(part.Value));

    /// <summary>Whether a name means an API key or an OAuth code in a query. In a body, it usually means data.</summary>
    public static bool IsSecretInQuery(string name) => name.ToLowerInvariant() is "key" or "code";

    /// <summary>Whether a header's value is a secret.</summary>
    public static bool IsSecretHeader(string name, Doubt doubt) =>
        IsSecret(name, doubt) || (name.EndsWith("Key", StringComparison.OrdinalIgnoreCase) && !IsIdempotencyKey(name));

    /// <summary>Whether a header is a secret or identifies the client.</summary>
    public static bool IsPrivateHeader(string name, Doubt doubt) =>
        IsSecret(name, doubt) || (RequestOwner.MayBeCredential(name) && !IsIdempotencyKey(name));

    private static bool IsIdempotencyKey(string name) => name.Equals(IdempotencyKey.Header, StringComparison.OrdinalIgnoreCase);
}
