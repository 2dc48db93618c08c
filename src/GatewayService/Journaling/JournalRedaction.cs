using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using VersionManager.GatewayService.Door;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Removes credentials, and leaves the rest unchanged. A repair needs fields such as a user id or an address.</summary>
internal static partial class JournalRedaction
{
    public const string Mask = "***";
    private const string Words =
        "passw|passphrase|passcode|pwd|secret|token|credential|authorization|cookie|session|jwt|signature|bearer|cvv|cvc"
        + "|(?:api|access|private|auth|license)[-_ ]?key|card[-_ ]?n(?:umber|o)";

    private static readonly SearchValues<string> ShortNames = SearchValues.Create(
        ["auth", "pass", "pw", "pin", "otp", "totp", "sid", "sig", "csrf", "xsrf"],
        StringComparison.OrdinalIgnoreCase
    );

    /// <summary>The value to store; null if the header is a credential.</summary>
    public static string? Header(string name, string value) =>
        name.Equals(IdempotencyKey.Header, StringComparison.OrdinalIgnoreCase) ? value
        : RequestOwner.MayBeCredential(name) || IsSecretName(name) ? null
        : Url(value) is var clean && clean != value ? clean
        : Value(value);

    /// <summary>Masks the credentials in a target or URL.</summary>
    public static string Url(string url)
    {
        url = UserInfo().Replace(url, $"://{Mask}@");
        int start = url.AsSpan().IndexOfAny("?;#") + 1;
        return start == 0 ? Jwt().Replace(url, Mask) : Jwt().Replace(url[..start], Mask) + Pairs(url[start..], isQuery: true);
    }

    /// <summary>Masks the credentials in a URL-encoded form.</summary>
    public static string? Form(string form) => form.StartsWith('<') ? Text(form) : Pairs(form, isQuery: false);

    /// <summary>Text of unknown structure; null if it mentions a credential.</summary>
    public static string? Text(string text) => IsSecretName(text) || HoldsSecret(text) ? null : text;

    /// <summary>Masks the credentials in JSON values. Incomplete JSON ends at its last whole token.</summary>
    /// <returns>Null if it is malformed.</returns>
    public static string? Json(ReadOnlySpan<byte> json, bool isComplete)
    {
        var reader = new Utf8JsonReader(json, isComplete, new JsonReaderState(new() { AllowMultipleValues = true }));
        var output = new StringBuilder();
        int copied = 0;
        try
        {
            for (bool isSecret = false; reader.Read(); )
            {
                int start = (int)reader.TokenStartIndex;
                if (isSecret || (reader.TokenType == JsonTokenType.String && HoldsSecret(reader.GetString()!)))
                {
                    output.Append(Encoding.UTF8.GetString(json[copied..start])).Append($"\"{Mask}\"");
                    if (!reader.TrySkip())
                        return output.ToString();
                    copied = (int)reader.BytesConsumed;
                }
                isSecret = reader.TokenType == JsonTokenType.PropertyName && IsSecretName(reader.GetString()!);
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
        return output.Append(Encoding.UTF8.GetString(json[copied..(int)reader.BytesConsumed])).ToString();
    }

    private static string Pairs(string pairs, bool isQuery) =>
        string.Join(
            '&',
            pairs
                .Split('&')
                .Select(pair =>
                {
                    int end = pair.IndexOf('=', StringComparison.Ordinal) + 1;
                    string name = Uri.UnescapeDataString(pair[..Math.Max(0, end - 1)]);
                    // API keys and OAuth codes. In a body, these names usually mean data.
                    bool isSecret = IsSecretName(name) || (isQuery && name.ToLowerInvariant() is "key" or "code");
                    return HoldsSecret(name) ? Mask
                        : isSecret || HoldsSecret(Uri.UnescapeDataString(pair[end..].Replace('+', ' '))) ? pair[..end] + Mask
                        : pair;
                })
        );

    private static string Value(string value) => HoldsSecret(value) ? Mask : value;

    public static bool IsSecretName(string name) =>
        SecretWord().IsMatch(name) || NamePart().Matches(name).Any(part => ShortNames.Contains(part.Value));

    private static bool HoldsSecret(string value) =>
        EmbeddedSecret().IsMatch(value) || Jwt().IsMatch(value) || UserInfo().IsMatch(value);

    [GeneratedRegex(Words, RegexOptions.IgnoreCase)]
    private static partial Regex SecretWord();

    [GeneratedRegex("[A-Z]?[a-z]+|[A-Z]+(?![a-z])")]
    private static partial Regex NamePart();

    [GeneratedRegex(
        "(?:(?:" + Words + @")\w{0,20}|\b(?:pass|pin|auth))[\\""' ]{0,4}[=:]|bearer \S|PRIVATE KEY-",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex EmbeddedSecret();

    [GeneratedRegex(@"(?<![\w-])eyJ[\w-]{8,}\.[\w.-]*")]
    private static partial Regex Jwt();

    [GeneratedRegex(@"://[^/@\s]{1,300}@")]
    private static partial Regex UserInfo();
}
