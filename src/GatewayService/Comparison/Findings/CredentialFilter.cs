using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Comparisons;
using VersionManager.GatewayService.Comparison.Responses;

namespace VersionManager.GatewayService.Comparison.Findings;

/// <summary>Makes examples of one request that are short and have no credentials.</summary>
internal sealed partial class CredentialFilter
{
    private const string Mask = "***";
    private const int MinSecretLength = 4;
    private const int MaxSecrets = 200;
    private const int MaxScannedBody = 64 << 10;
    private const int ExcerptLength = 200;
    private const int ExcerptLead = 60;

    private static readonly SearchValues<string> SensitiveWords = SearchValues.Create(
        ["auth", "cookie", "credential", "csrf", "xsrf", "jwt", "key", "pass", "pwd", "secret", "sess", "signature", "token"],
        StringComparison.OrdinalIgnoreCase
    );
    private static readonly HashSet<string> SensitiveNames = new(StringComparer.OrdinalIgnoreCase)
    {
        "sid",
        "sig",
        "otp",
        "pin",
        "cvv",
        "cvc",
    };

    private readonly HashSet<string> _secrets = [];
    private readonly string _method;
    private readonly string _target;

    /// <param name="method">The request's method.</param>
    /// <param name="target">Its target.</param>
    /// <param name="body">Its body.</param>
    /// <param name="headers">The headers of the request and of both responses.</param>
    /// <param name="ids">Gives the shadow's credentials for the client's.</param>
    public CredentialFilter(
        string method,
        string target,
        ReadOnlySpan<byte> body,
        IEnumerable<KeyValuePair<string, StringValues>> headers,
        IdMap ids
    )
    {
        (_method, _target) = (method, target);
        foreach ((string name, StringValues values) in headers.Where(header => IsSensitive(header.Key)))
        {
            foreach (string value in values.OfType<string>())
            {
                CollectHeader(name, value);
                CollectHeader(name, ids.TranslateCookies(value));
            }
        }
        string text = target + "\n" + Encoding.UTF8.GetString(body[..Math.Min(body.Length, MaxScannedBody)]);
        foreach (Range value in SensitiveValues(text))
            Collect(text[value].Trim('"', '\''));
    }

    // A name with its separator, in JSON, a query, a form or a log line; an HTML field or an XML element.
    [GeneratedRegex("""(?<![\w.%-])(?<name>[\w.%-]{1,100})(?:\\?["']?\s{0,8}[:=]\s{0,8}|["']\s{1,8}(?:value|content)=|>)""")]
    private static partial Regex Assignment { get; }

    [GeneratedRegex(@"(?<=://)[^/\s@""]{1,200}(?=@)|(?<=\b(?:Bearer|Basic) )[\w.~+/=-]{8,}")]
    private static partial Regex InlineCredential { get; }

    public DifferenceExample Describe(FieldDifference difference)
    {
        // Cookies are compared without their values.
        bool isSecret = difference.Field != "header:Set-Cookie" && difference.Field.Split('.', '[', '\'', ':').Any(IsSensitive);
        string? left = difference.Left is null ? null : (isSecret ? Mask : Redact(difference.Left)),
            right = difference.Right is null ? null : (isSecret ? Mask : Redact(difference.Right));
        int start = Math.Max(0, left.AsSpan().CommonPrefixLength(right) - ExcerptLead);
        string request = $"{_method} {Redact(MaskTarget(_target))}";
        return new DifferenceExample(Excerpt(request, 0)!, Excerpt(left, start), Excerpt(right, start));
    }

    /// <summary>Replaces the credentials that the request and its responses are known to have.</summary>
    public string RedactKnown(string text) =>
        _secrets
            .OrderByDescending(secret => secret.Length)
            .Aggregate(text, (rest, secret) => rest.Replace(secret, Mask, StringComparison.Ordinal));

    private string Redact(string text)
    {
        var masked = new StringBuilder();
        int end = 0;
        foreach (Range value in SensitiveValues(text))
        {
            masked.Append(text.AsSpan(end..value.Start)).Append(Mask);
            end = value.End.Value;
        }
        text = InlineCredential.Replace(RedactKnown(masked.Append(text.AsSpan(end)).ToString()), Mask);
        return IdShapes.Words.Replace(text, word => IdShapes.IsWebToken(word.ValueSpan) ? Mask : word.Value);
    }

    // Links for a password reset or a download carry their token in the path, or under any name.
    private static string MaskTarget(string target) =>
        IdShapes.Words.Replace(
            target,
            word => IdShapes.IsGenerated(word.ValueSpan) && !IdShapes.IsUuid(word.ValueSpan) ? Mask : word.Value
        );

    private static bool IsSensitive(string name) => name.AsSpan().ContainsAny(SensitiveWords) || SensitiveNames.Contains(name);

    private static IEnumerable<Range> SensitiveValues(string text)
    {
        for (Match match = Assignment.Match(text); match.Success; )
        {
            string name = match.Groups["name"].Value;
            int start = match.Index + match.Length,
                end = start;
            // An OAuth code is a credential in a query, but "code" in JSON is not.
            if (IsSensitive(name) || match.Value == "code=")
                end += ValueLength(text.AsSpan(start), match.Value[^1]);
            if (end > start)
                yield return start..end;
            match = Assignment.Match(text, end);
        }
    }

    /// <summary>The length of the word, quoted string, object or array at the start of a text.</summary>
    private static int ValueLength(ReadOnlySpan<char> text, char separator)
    {
        if (text is not ['"' or '\'' or '{' or '[', ..])
        {
            string ends = separator == '=' ? "&;\" <\r\n" : ",}]<\r\n";
            return text.IndexOfAny(ends) is >= 0 and int end ? end : text.Length;
        }
        int depth = 0;
        char? quote = null;
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] == '\\')
                i++;
            else if (quote is not null)
                quote = text[i] == quote ? null : quote;
            else if (text[i] is '"' or '\'')
                quote = text[i];
            else if (text[i] is '{' or '[' or '}' or ']')
                depth += text[i] is '{' or '[' ? 1 : -1;
            if (depth == 0 && quote is null)
                return Math.Min(i + 1, text.Length);
        }
        return text.Length;
    }

    private static string? Excerpt(string? text, int start)
    {
        if (text is null || text.Length <= ExcerptLength)
            return text;
        int end = Math.Min(text.Length, start + ExcerptLength);
        start += char.IsLowSurrogate(text[start]) ? 1 : 0;
        end -= char.IsHighSurrogate(text[end - 1]) ? 1 : 0;
        return (start > 0 ? "…" : "") + text[start..end] + (end < text.Length ? "…" : "");
    }

    private void CollectHeader(string name, string value)
    {
        if (name.EndsWith("Cookie", StringComparison.OrdinalIgnoreCase))
        {
            int count = name.Equals("Set-Cookie", StringComparison.OrdinalIgnoreCase) ? 1 : int.MaxValue;
            foreach (string cookie in value.Split(';').Take(count))
                Collect(cookie[(cookie.IndexOf('=') + 1)..].Trim(' ', '"'));
            return;
        }
        string credential = value[(value.IndexOf(' ') + 1)..].Trim();
        Collect(credential);
        byte[] decoded = new byte[credential.Length];
        if (
            value.StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)
            && Convert.TryFromBase64String(credential, decoded, out int length)
        )
        {
            // Some services take their key as the user name.
            string[] parts = Encoding.UTF8.GetString(decoded, 0, length).Split(':', 2);
            Collect(parts[^1].Length > 0 ? parts[^1] : parts[0]);
        }
    }

    private void Collect(string secret)
    {
        if (secret.Length < MinSecretLength || _secrets.Count >= MaxSecrets)
            return;
        string escaped = secret.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        _secrets.UnionWith([secret, escaped, Uri.EscapeDataString(secret), Uri.UnescapeDataString(secret)]);
    }
}
