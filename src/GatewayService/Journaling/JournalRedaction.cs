using System.Text;
using System.Text.Json;
using VersionManager.GatewayService.Credentials;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Removes credentials, and leaves the rest unchanged. A repair needs fields such as a user id or an address.</summary>
internal static class JournalRedaction
{
    /// <summary>The value to store; null if the header is a credential.</summary>
    public static string? Header(string name, string value) =>
        CredentialNames.IsPrivateHeader(name, Doubt.Keep) ? null
        : IsUrl(value) ? CredentialText.RedactUrl(value)
        : CredentialText.Contains(value) ? CredentialText.Mask
        : value;

    /// <summary>Masks the credentials in a URL-encoded form.</summary>
    public static string? Form(string form) =>
        form.StartsWith('<') ? Text(form) : CredentialText.RedactPairs(form, isQuery: false);

    /// <summary>Text of unknown structure; null if it mentions a credential.</summary>
    public static string? Text(string text) =>
        CredentialNames.IsSecret(text, Doubt.Keep) || CredentialText.Contains(text) ? null : text;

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
                if (isSecret || (reader.TokenType == JsonTokenType.String && CredentialText.Contains(reader.GetString()!)))
                {
                    output.Append(Encoding.UTF8.GetString(json[copied..start])).Append($"\"{CredentialText.Mask}\"");
                    if (!reader.TrySkip())
                        return output.ToString();
                    copied = (int)reader.BytesConsumed;
                }
                isSecret =
                    reader.TokenType == JsonTokenType.PropertyName && CredentialNames.IsSecret(reader.GetString()!, Doubt.Keep);
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
        return output.Append(Encoding.UTF8.GetString(json[copied..(int)reader.BytesConsumed])).ToString();
    }

    private static bool IsUrl(string value) =>
        (value.StartsWith('/') || value.StartsWith("http", StringComparison.Ordinal)) && !value.Any(char.IsWhiteSpace);
}
