using System.Text;
using Microsoft.Extensions.Primitives;

namespace VersionManager.GatewayService.Credentials;

/// <summary>Masks a request's own credentials where they appear again under a neutral name, as in a debug message.</summary>
internal sealed class KnownCredentials
{
    private const int MaxCount = 200;
    private const int MaxScannedBody = 64 << 10;

    private readonly string[] _secrets;

    /// <param name="target">The request's target.</param>
    /// <param name="body">Its body.</param>
    /// <param name="headers">The headers of the request and of its responses.</param>
    /// <param name="doubt">Whether short values, plain numbers and all cookies count. They also match ordinary data.</param>
    public KnownCredentials(
        string target,
        ReadOnlySpan<byte> body,
        IEnumerable<KeyValuePair<string, StringValues>> headers,
        Doubt doubt
    )
    {
        string text = Encoding.UTF8.GetString(body[..Math.Min(body.Length, MaxScannedBody)]);
        // In the path, a value ends at a slash, and a colon assigns nothing.
        int query = target.IndexOf('?') is >= 0 and int start ? start : target.Length;
        IEnumerable<string> found = headers
            .Where(header => CredentialNames.IsSecretHeader(header.Key, doubt))
            .SelectMany(header => header.Value.OfType<string>().SelectMany(value => InHeader(header.Key, value, doubt)))
            .Concat(InText(target[..query].Replace('/', '&').Replace(':', '&') + target[query..], doubt))
            .Concat(InText(text, doubt));
        _secrets =
        [
            .. found
                .SelectMany(Spellings)
                .Where(secret => doubt == Doubt.Mask ? secret.Length >= 4 : secret.Length >= 8 && secret.Any(char.IsLetter))
                .Distinct()
                .Take(MaxCount)
                .OrderByDescending(secret => secret.Length),
        ];
    }

    public string Redact(string text) =>
        _secrets.Aggregate(text, (rest, secret) => rest.Replace(secret, CredentialText.Mask, StringComparison.Ordinal));

    /// <summary>Where a text has these credentials, in any order.</summary>
    public IEnumerable<Range> Find(string text)
    {
        foreach (string secret in _secrets)
        {
            for (int at = 0; (at = text.IndexOf(secret, at, StringComparison.Ordinal)) >= 0; at += secret.Length)
                yield return at..(at + secret.Length);
        }
    }

    private static string[] Spellings(string secret) =>
        [
            secret,
            secret.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal),
            // A number must not count by the letters of its escapes.
            secret.Any(char.IsLetter)
                ? Uri.EscapeDataString(secret)
                : secret,
            Uri.UnescapeDataString(secret),
            CredentialText.Unescape(secret),
        ];

    // An unquoted value may end at its first space.
    private static IEnumerable<string> InText(string text, Doubt doubt) =>
        CredentialText
            .AssignedValues(text, doubt, entersObjects: true)
            .Select(range => text[range])
            .SelectMany(
                IEnumerable<string> (value) =>
                    value is ['"' or '\'', ..] ? [value.Trim(value[0])] : [value, value.Split(' ', '"')[0]]
            );

    private static IEnumerable<string> InHeader(string name, string value, Doubt doubt)
    {
        if (name.EndsWith("Cookie", StringComparison.OrdinalIgnoreCase))
        {
            return value
                .Split(';')
                .Take(name.Equals("Set-Cookie", StringComparison.OrdinalIgnoreCase) ? 1 : int.MaxValue)
                .Select(cookie => cookie.Split('=', 2))
                .Where(cookie => doubt == Doubt.Mask || CredentialNames.IsSecret(cookie[0], doubt))
                .Select(cookie => cookie[^1].Trim(' ', '"'));
        }
        string credential = value[(value.IndexOf(' ') + 1)..].Trim();
        byte[] decoded = new byte[credential.Length];
        if (
            !value.StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64String(credential, decoded, out int length)
        )
            return [credential, credential.Split(' ')[^1]];
        // Some services take their key as the user name.
        string[] parts = Encoding.UTF8.GetString(decoded, 0, length).Split(':', 2);
        return [credential, parts[^1].Length > 0 ? parts[^1] : parts[0]];
    }
}
