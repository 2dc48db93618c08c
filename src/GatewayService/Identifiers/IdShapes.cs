using System.Buffers;
using System.Net;
using System.Text.RegularExpressions;

namespace VersionManager.GatewayService.Identifiers;

/// <summary>Recognizes generated ids by their form.</summary>
internal static partial class IdShapes
{
    /// <summary>The length of the shortest word that is taken for a random id.</summary>
    public const int MinLength = 16;

    private const int MaxLength = 256;

    // Two random ids differ in more positions, even if they start with the same time. Two serial numbers differ in fewer.
    private const int MinDifferentPositions = 8;

    // HttpContext.TraceIdentifier of ASP.NET Core: a connection and a request.
    private const string KestrelId = "0H[0-9A-V]{11}:[0-9A-F]{8}";

    private const string Compound =
        @"[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}:[0-9]{2}(?:\.[0-9]{1,9})?(?:Z|[+-][0-9]{2}:?[0-9]{2})?"
        + "|[A-Z][a-z]{2}, [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} GMT"
        + @"|eyJ[A-Za-z0-9_-]+\.[A-Za-z0-9_-]+\.[A-Za-z0-9_-]+|"
        + KestrelId;

    private static readonly SearchValues<char> Hex = SearchValues.Create("0123456789abcdefABCDEF");

    /// <summary>Splits a text into timestamps, JSON web tokens and other words.</summary>
    [GeneratedRegex(Compound + "|[A-Za-z0-9_-]+")]
    public static partial Regex Words { get; }

    /// <summary>Like <see cref="Words"/>, but keeps decimals and base64 whole, also with URL, HTML or JSON escapes.</summary>
    [GeneratedRegex(
        Compound
            + "|nonce-|-?[0-9]{1,15}(?:[.:][0-9]{1,20}|,[0-9]{3}){1,6}[A-Za-z]{0,3}(?![A-Za-z0-9_-])"
            + @"|(?>[A-Za-z0-9_+/-]+|%2[BFbf]|&#x2[BFbf];|&#4[37];|\\/|\\u002[BFbf])+(?:=|%3[Dd]|&#x3[Dd];){0,2}"
    )]
    public static partial Regex Tokens { get; }

    /// <summary>Finds the names that web frameworks give to the token of a form.</summary>
    [GeneratedRegex("[cx]srf|token", RegexOptions.IgnoreCase)]
    public static partial Regex CsrfName { get; }

    // Also a W3C trace context, and the encrypted values of ASP.NET Core and Laravel.
    [GeneratedRegex($@"^(?:{KestrelId}|00-[0-9a-f]{{32}}-[0-9a-f]{{16}}-0[0-3]|(?:CfDJ8|eyJpdiI6)[\w+/=-]{{60,}})$")]
    private static partial Regex FrameworkId { get; }

    /// <summary>Finds standard base64, whose punctuation splits it into several words.</summary>
    [GeneratedRegex("[A-Za-z0-9+/]{16,}={0,2}")]
    public static partial Regex Base64 { get; }

    /// <summary>Whether two different words could be the output of one generator.</summary>
    public static bool AreAlike(ReadOnlySpan<char> left, ReadOnlySpan<char> right)
    {
        if ((IsUuid(left) && IsUuid(right)) || (IsWebToken(left) && IsWebToken(right)))
            return true;
        if (FrameworkId.IsMatch(left) && FrameworkId.IsMatch(right) && left[..2].SequenceEqual(right[..2]))
            return true;
        if (left.Length != right.Length || left.Length is < MinLength or > MaxLength)
            return false;
        int different = 0;
        for (int i = 0; i < left.Length; i++)
            different += left[i] == right[i] ? 0 : 1;
        // A nonce of 16 bytes is so short that it sometimes looks like a name.
        bool areNonces = left.EndsWith("==") && right.EndsWith("==");
        return different >= MinDifferentPositions
            && (areNonces || (IsHex(left) && IsHex(right)) || LooksRandom(left) || LooksRandom(right));
    }

    /// <summary>Whether a whole text is standard base64.</summary>
    public static bool IsBase64(string text) => text.Length % 4 == 0 && Base64.Match(text).Length == text.Length;

    /// <summary>One of the <see cref="Tokens"/> without its escapes.</summary>
    public static string Unescape(string token) =>
        WebUtility.HtmlDecode(
            Uri.UnescapeDataString(
                token.Replace(@"\u00", "%", StringComparison.Ordinal).Replace(@"\/", "/", StringComparison.Ordinal)
            )
        );

    /// <summary>Whether one of the <see cref="Tokens"/> is too much like a generated one to be shown.</summary>
    public static bool MayBeSecret(ReadOnlySpan<char> token)
    {
        if (token.Length < MinLength)
            return false;
        foreach (Range segment in token.Split('/'))
        {
            if (IsGenerated(token[segment]))
                return true;
        }
        return LooksRandom(token) || token.EndsWith("==") || FrameworkId.IsMatch(token);
    }

    /// <summary>Whether a word is long and random.</summary>
    public static bool IsGenerated(ReadOnlySpan<char> word) =>
        word.Length >= MinLength && (IsUuid(word) || IsWebToken(word) || IsHex(word) || LooksRandom(word));

    /// <summary>Whether a path segment or a property name is data rather than a part of the interface.</summary>
    public static bool IsIdentifier(ReadOnlySpan<char> name)
    {
        int digits = 0;
        foreach (char c in name)
            digits += char.IsAsciiDigit(c) ? 1 : 0;
        return digits >= 3 || (digits > 0 && digits == name.Length) || name.IndexOf('@') > 0 || IsGenerated(name);
    }

    public static bool IsUuid(ReadOnlySpan<char> word) => word.Length == 36 && Guid.TryParseExact(word, "D", out _);

    public static bool IsWebToken(ReadOnlySpan<char> word) => word.StartsWith("eyJ") && word.Count('.') == 2;

    // A prefix such as ord_ may name the type.
    private static bool IsHex(ReadOnlySpan<char> word) =>
        word[(word.LastIndexOfAny('_', '-') + 1)..] is { Length: >= 12 } digits && !digits.ContainsAnyExcept(Hex);

    // Names such as PaymentAuthorized or shipping-v2 rarely switch between digits, lower and upper case.
    private static bool LooksRandom(ReadOnlySpan<char> word)
    {
        int switches = 0;
        for (int i = 1; i < word.Length; i++)
        {
            (char before, char after) = (word[i - 1], word[i]);
            bool switchesKind = char.IsAsciiDigit(before) ? char.IsAsciiLetter(after) : char.IsAsciiDigit(after);
            if (
                char.IsAsciiLetterOrDigit(before) && switchesKind
                || char.IsAsciiLetterLower(before) && char.IsAsciiLetterUpper(after)
            )
                switches++;
        }
        return switches >= Math.Max(4, word.Length / 5);
    }
}
