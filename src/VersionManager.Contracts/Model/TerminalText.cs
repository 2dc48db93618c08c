using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace VersionManager.Contracts;

/// <summary>Makes control characters visible, so that untrusted text cannot erase or reorder what a terminal shows.</summary>
/// <remarks>
/// C0 controls become <c>\x1b</c>. The others, which JSON allows unescaped, become <c>\u202e</c>, so a line of JSON keeps its
/// value. Tabs and backslashes are unchanged, and escaping twice is the same as escaping once.
/// </remarks>
public static class TerminalText
{
    private static readonly SearchValues<char> Controls = SearchValues.Create([
        .. Range('\0', '\b'),
        .. Range('\n', '\u001f'),
        // DEL and C1.
        .. Range('\u007f', '\u009f'),
        // Line and paragraph separators; bidirectional embeddings, overrides and isolates.
        .. Range('\u2028', '\u202e'),
        .. Range('\u2066', '\u2069'),
    ]);

    /// <summary>Whether <see cref="EscapeLine"/> would change the text.</summary>
    public static bool HasControls(ReadOnlySpan<char> text) => text.ContainsAny(Controls);

    /// <summary>Escapes control characters except line breaks. CRLF becomes LF.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Escape(string? text) =>
        text is not null && HasControls(text)
            ? string.Join('\n', text.Replace("\r\n", "\n", StringComparison.Ordinal).Split('\n').Select(EscapeLine))
            : text;

    /// <summary>Escapes control characters, including line breaks.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? EscapeLine(string? text)
    {
        if (text is null || !HasControls(text))
            return text;
        var visible = new StringBuilder(text.Length);
        foreach (char character in text)
        {
            if (!Controls.Contains(character))
                visible.Append(character);
            else if (character < ' ')
                visible.Append(CultureInfo.InvariantCulture, $"\\x{(int)character:x2}");
            else
                visible.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
        }
        return visible.ToString();
    }

    private static IEnumerable<char> Range(char first, char last) =>
        Enumerable.Range(first, last - first + 1).Select(code => (char)code);
}
