using System.Text.RegularExpressions;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Credentials;
using VersionManager.GatewayService.Identifiers;

namespace VersionManager.GatewayService.Comparison.Findings;

/// <summary>Quotes a page without its credentials. All of it is searched, because their names may be far from a quote.</summary>
internal sealed partial class MaskedPage
{
    private const int Lead = 40;
    private const int Length = 120;

    // The page with NUL, which no text has, for each hidden character.
    private readonly char[] _text;

    public MaskedPage(string page, KnownCredentials known)
    {
        _text = page.ToCharArray();
        IEnumerable<Range> named = CredentialText.Find(page, Doubt.Mask).Where(value => !Amount.IsMatch(page.AsSpan(value)));
        foreach (Range secret in named.Concat(CredentialText.FindEncoded(page)).Concat(known.Find(page)))
            _text.AsSpan(secret).Clear();
        foreach (ValueMatch token in IdShapes.Tokens.EnumerateMatches(page))
        {
            if (IdShapes.MayBeSecret(page.AsSpan(token.Index, token.Length)))
                Array.Clear(_text, token.Index, token.Length);
        }
        foreach (Match tag in FormField.Matches(page).Where(tag => CredentialNames.IsSecret(tag.Value, Doubt.Mask)))
        {
            foreach (Group value in FieldValue.Matches(tag.Value).Select(match => match.Groups[1]))
                Array.Clear(_text, tag.Index + value.Index, value.Length);
        }
    }

    // "Keyboard: $19.99" is no key.
    [GeneratedRegex(@"^\W{0,3}[0-9]{1,6}\.[0-9]{1,2}(?: [A-Z]{3})?\W{0,3}$")]
    private static partial Regex Amount { get; }

    [GeneratedRegex(@"<(?:input|meta)\s[^<>]*", RegexOptions.IgnoreCase)]
    private static partial Regex FormField { get; }

    [GeneratedRegex("""\b(?:value|content)=("[^"]*|'[^']*|\S*)""", RegexOptions.IgnoreCase)]
    private static partial Regex FieldValue { get; }

    [GeneratedRegex(@"\x00+")]
    private static partial Regex Hidden { get; }

    public string Quote(Passage passage)
    {
        (int first, int last, int at) = passage;
        while (first < at && char.IsWhiteSpace(_text[first]))
            first++;
        while (last > at + 1 && char.IsWhiteSpace(_text[last - 1]))
            last--;
        int start = Math.Max(first, at - Lead),
            end = Math.Min(last, start + Length);
        start += start < end && char.IsLowSurrogate(_text[start]) ? 1 : 0;
        end -= start < end && char.IsHighSurrogate(_text[end - 1]) ? 1 : 0;
        string quote = Hidden.Replace(new string(_text.AsSpan(start..end)), CredentialText.Mask);
        return (start > first ? "…" : "") + quote + (end < last ? "…" : "");
    }
}
