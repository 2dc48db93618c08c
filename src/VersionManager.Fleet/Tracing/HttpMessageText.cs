using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace VersionManager.Fleet.Tracing;

/// <summary>Removes from captured HTTP/1 messages what depends on timing. The text has one character for each byte.</summary>
internal static partial class HttpMessageText
{
    private const string LineEnd = "\r\n",
        HeadEnd = "\r\n\r\n";

    /// <summary>Whether the text begins with a request or a final response. HTTP/1 keeps those of different clients apart even
    /// on a shared connection.</summary>
    public static bool IsHttp(string text) => StartLine().IsMatch(text);

    /// <summary>The message without its Date header and its chunk boundaries. Other text is unchanged.</summary>
    public static string Normalize(string text)
    {
        if (!IsHttp(text) || text.IndexOf(HeadEnd, StringComparison.Ordinal) is not (>= 0 and int end))
            return text;
        string[] head = text[..end].Split(LineEnd);
        string body = text[(end + HeadEnd.Length)..];
        return string.Join(LineEnd, head.Where(line => !line.StartsWith("Date:", StringComparison.OrdinalIgnoreCase)))
            + HeadEnd
            + (head.Any(line => Chunked().IsMatch(line)) ? JoinChunks(body) : body);
    }

    // The last chunk, the trailers and anything malformed stay as they are.
    private static string JoinChunks(ReadOnlySpan<char> body)
    {
        var joined = new StringBuilder();
        while (
            body.IndexOf(LineEnd) is > 0 and int end
            && int.TryParse(body[..end], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out int length)
            && length > 0
        )
        {
            body = body[(end + LineEnd.Length)..];
            length = Math.Min(length, body.Length);
            joined.Append(body[..length]);
            body = body[length..];
            if (body.StartsWith(LineEnd))
                body = body[LineEnd.Length..];
        }
        return joined.Append(body).ToString();
    }

    [GeneratedRegex(@"\A(HTTP/1\.[01] [2-5]\d\d[ \r]|[A-Z]+ [^ \r\n]+ HTTP/1\.[01]\r\n)")]
    private static partial Regex StartLine();

    [GeneratedRegex(@"\ATransfer-Encoding:.*chunked", RegexOptions.IgnoreCase)]
    private static partial Regex Chunked();
}
