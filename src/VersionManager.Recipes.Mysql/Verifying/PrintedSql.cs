using System.Text;
using System.Text.Unicode;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Removes what a server adds to an expression or a query when it parses its own text again, as from a dump.</summary>
internal static class PrintedSql
{
    /// <summary>The result is only for comparing, and need not be valid SQL.</summary>
    public static string Normalize(string text)
    {
        List<string> tokens = ["", .. Split(Unescape(text))];
        Stack<(int Start, bool HasJoin)> open = [];
        for (int at = 1; at < tokens.Count; at++)
        {
            if (tokens[at] == "(")
                open.Push((at, false));
            else if (tokens[at] is "join" or "straight_join" && open.Count > 0)
                open.Push((open.Pop().Start, true));
            else if (tokens[at] == ")" && open.TryPop(out var group))
                Unwrap(tokens, group.Start, at, group.HasJoin);
            // A literal gets the character set of the session that last altered the table.
            else if (tokens[at] is ['_', ..] and not "_binary" && tokens.ElementAtOrDefault(at + 1) is ['\'', ..])
                tokens[at] = "";
            else
                (tokens[at - 1], tokens[at]) = AsInMariaDb10(tokens[at - 1], tokens[at]);
        }
        return string.Join(' ', tokens.Where(token => token != ""));
    }

    /// <summary>The words outside literals and comments. The server runs a comment with a version, so that counts.</summary>
    public static IEnumerable<string> Words(string text)
    {
        int After(string mark, int from) =>
            text.IndexOf(mark, from, StringComparison.Ordinal) is >= 0 and int at ? at + mark.Length : text.Length;
        for (int start = 0, end; start < text.Length; start = end)
        {
            end = text.AsSpan(start) switch
            {
                ['/', '*', '!', ..] or ['/', '*', 'M', '!', ..] => After("!", start),
                ['/', '*', ..] => After("*/", start + 2),
                ['#', ..] or ['-', '-', ..] => After("\n", start),
                [>= '0' and <= '9', ..] => start + 1,
                _ => EndOfToken(text, start),
            };
            if (char.IsLetter(text[start]))
                yield return text[start..end];
        }
    }

    // MariaDB 11.8 prints the same statement in other words, such as WHERE with only a column.
    private static (string, string) AsInMariaDb10(string first, string second) =>
        (first, second) switch
        {
            ("is", "true") => ("< >", "0"),
            ("is", "false") => ("=", "0"),
            (_, "localtimestamp") => (first, "current_timestamp"),
            (_, "session_user") => (first, "user"),
            _ => (first, second),
        };

    // The server spells out implicit conversions to Unicode, and the nesting of joins, which the places of ON already determine.
    private static void Unwrap(List<string> tokens, int start, int end, bool hasJoin)
    {
        if ((tokens[start - 1], tokens[end - 2], tokens[end - 1]) is ("convert", "using", "utf8mb4" or "utf8mb3"))
            tokens[start - 1] = tokens[start] = tokens[end - 2] = tokens[end - 1] = tokens[end] = "";
        else if (hasJoin && tokens[start + 1] is not ("select" or "with"))
            tokens[start] = tokens[end] = "";
    }

    // MySQL shows a table's expressions with one more level of backslashes.
    private static string Unescape(string text)
    {
        if (text.IndexOf('\'') is not (> 0 and int quote) || text[quote - 1] != '\\')
            return text;
        var plain = new StringBuilder();
        for (int at = 0; at < text.Length; at++)
            plain.Append(text.AsSpan(at) is ['\\', '\\' or '\'', ..] ? text[++at] : text[at]);
        return plain.ToString();
    }

    private static IEnumerable<string> Split(string text)
    {
        for (int start = 0, end; start < text.Length; start = end)
        {
            end = EndOfToken(text, start);
            if (!char.IsWhiteSpace(text[start]))
                yield return text[start] == '\'' ? Decode(text[start..end]) : text[start..end];
        }
    }

    private static int EndOfToken(string text, int start)
    {
        static bool IsOfWord(char one) => char.IsLetterOrDigit(one) || one == '_';
        int end = start + 1;
        if (text[start] is '\'' or '`')
        {
            while (end < text.Length && text[end] != text[start])
                end += (text[start], text[end]) is ('\'', '\\') ? 2 : 1;
            return Math.Min(end + 1, text.Length);
        }
        while (IsOfWord(text[start]) && end < text.Length && IsOfWord(text[end]))
            end++;
        return end;
    }

    // MySQL shows each byte of a literal as a character, whatever its character set is.
    private static string Decode(string literal)
    {
        while (!Ascii.IsValid(literal) && literal.All(one => one <= 0xFF) && Utf8.IsValid(Encoding.Latin1.GetBytes(literal)))
            literal = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(literal));
        return literal;
    }
}
