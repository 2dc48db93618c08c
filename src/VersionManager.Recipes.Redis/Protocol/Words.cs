using System.Globalization;
using System.Text;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Redis.Protocol;

/// <summary>The quoting that configuration files and the manifest of an append-only file share. All text is raw.</summary>
internal static class Words
{
    /// <summary>The result is printable ASCII, so it also suits messages.</summary>
    public static string Quote(string raw) => $"\"{string.Concat(raw.Select(Escape))}\"";

    /// <summary>A key for a message.</summary>
    public static string Key(string raw) => raw.Length > 200 ? Quote(raw[..200]) + "..." : Quote(raw);

    /// <summary>The value of a directive with one argument.</summary>
    public static string Unquote(string text) =>
        text is ['"', .. var plain, '"'] && !plain.AsSpan().ContainsAny('"', '\\') ? plain : string.Join(' ', Split(text));

    /// <exception cref="HookException">A quote is not closed.</exception>
    public static List<string> Split(string line)
    {
        List<string> words = [];
        StringBuilder? word = null;
        char? quote = null;
        for (int index = 0; index < line.Length; index++)
        {
            char next = line[index];
            if (quote is null && next is ' ' or '\t' or '\r' or '\n')
            {
                if (word is not null)
                    words.Add(word.ToString());
                word = null;
                continue;
            }
            word ??= new();
            if (next == quote)
                quote = null;
            else if (quote is null && next is '"' or '\'')
                quote = next;
            else if (next == '\\' && index + 1 < line.Length && (quote == '"' || quote == line[index + 1]))
                word.Append(Unescape(line, ref index));
            else
                word.Append(next);
        }
        if (quote is not null)
            throw new HookException("A line of the configuration has unbalanced quotes.");
        return word is null ? words : [.. words, word.ToString()];
    }

    /// <summary>Zero for anything but a whole number.</summary>
    public static long Number(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : 0;

    private static string Escape(char raw) =>
        raw switch
        {
            '\\' or '"' => $"\\{raw}",
            '\n' => "\\n",
            '\r' => "\\r",
            < ' ' or > '~' => $"\\x{(int)raw:x2}",
            _ => $"{raw}",
        };

    private static char Unescape(string line, ref int index)
    {
        if (line.AsSpan(++index) is ['x', char high, char low, ..] && char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low))
        {
            index += 2;
            return (char)Convert.ToByte($"{high}{low}", 16);
        }
        return "nrtba".IndexOf(line[index], StringComparison.Ordinal) is >= 0 and int known ? "\n\r\t\b\a"[known] : line[index];
    }
}
