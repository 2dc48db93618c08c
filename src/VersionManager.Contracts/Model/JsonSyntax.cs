using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace VersionManager.Contracts;

/// <summary>Explains the syntax errors that <see cref="Utf8JsonReader"/> finds, for whoever edited the file.</summary>
public static class JsonSyntax
{
    private const int MaximalDepth = 8;
    private const int MaximalNameLength = 80;
    private const string NotText = "The document has bytes or escapes that are not valid Unicode. Write it in UTF-8.";

    /// <summary>The first error in UTF-8 content; null if it is one JSON value whose strings can all be decoded.</summary>
    public static JsonError? FindError(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        var path = new List<Level>();
        try
        {
            while (reader.Read())
            {
                Follow(ref reader, path);
                string? problem =
                    path.Count > MaximalDepth ? $"The document is nested more than {MaximalDepth} levels deep."
                    : IsText(ref reader) ? null
                    : NotText;
                if (problem is not null)
                    return new JsonError(json[..(int)reader.TokenStartIndex].Count((byte)'\n') + 1, FieldOf(json, path), problem);
            }
            return null;
        }
        catch (JsonException error)
        {
            return Describe(json, error, FieldOf(json, path));
        }
    }

    private static void Follow(ref Utf8JsonReader reader, List<Level> path)
    {
        if (reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray)
        {
            path.RemoveAt(path.Count - 1);
        }
        else if (reader.TokenType is JsonTokenType.PropertyName)
        {
            int start = (int)reader.TokenStartIndex + 1;
            path[^1] = new Level(start..(start + Math.Min(reader.ValueSpan.Length, MaximalNameLength)), 0);
        }
        else
        {
            if (path.Count > 0)
                path[^1] = path[^1] with { Values = path[^1].Values + 1 };
            if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
                path.Add(default);
        }
    }

    private static string FieldOf(ReadOnlySpan<byte> json, List<Level> path)
    {
        var field = new StringBuilder();
        for (int depth = 0; depth < path.Count; depth++)
        {
            if (path[depth].Name is { } name)
                field.Append(depth == 0 ? "" : ".").Append(Encoding.UTF8.GetString(json[name]));
            // In the innermost list, the error may lie between two items.
            else if (depth < path.Count - 1)
                field.Append('[').Append(path[depth].Values - 1).Append(']');
        }
        return field.ToString();
    }

    private static bool IsText(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
            return Utf8.IsValid(reader.ValueSpan);
        try
        {
            // An escape may be half of a surrogate pair.
            return reader.GetString() is not null;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private static JsonError Describe(ReadOnlySpan<byte> json, JsonException error, string field)
    {
        int line = (int)(error.LineNumber ?? 0);
        int start = 0;
        for (int passed = 0; passed < line; passed++)
            start += json[start..].IndexOf((byte)'\n') + 1;
        int offset = Math.Min(json.Length, start + (int)(error.BytePositionInLine ?? 0));
        int column = Encoding.UTF8.GetCharCount(json[start..offset]) + 1;
        string cause = IsIncomplete(json)
            ? "It is empty or incomplete. Write one JSON object, and close every quote and bracket."
            : Cause(json[..offset].TrimEnd(" \t\r\n"u8), json[offset..]);
        return new JsonError(line + 1, field, $"The document is not JSON at column {column}. {cause}");
    }

    private static bool IsIncomplete(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, isFinalBlock: false, default);
        try
        {
            return !reader.Read() || !reader.TrySkip();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static string Cause(ReadOnlySpan<byte> before, ReadOnlySpan<byte> rest)
    {
        Rune.DecodeFromUtf8(rest, out Rune found, out _);
        char previous = before.IsEmpty ? ' ' : (char)before[^1];
        return (previous, found.Value) switch
        {
            (_, 0 or 0xFFFD) => "The encoding is unknown. Save the file as UTF-8.",
            ('\\', _) => "Write a backslash in a string as two backslashes.",
            (',', '}' or ']') => $"Remove the comma before '{found}'.",
            (_, '/' or '#') => "JSON has no comments, and text needs double quotes.",
            (_, '\'' or (>= '\u2018' and <= '\u201E')) => $"Use straight double quotes (\") instead of {found}.",
            (_, '\r' or '\n') => "The line ends inside a value. Check for a missing closing quote.",
            (_, '"') => "A comma or colon is missing before the quote.",
            ('0', >= '0' and <= '9') => "Remove the leading zero, or put the value in double quotes.",
            (_, < ' ' or > '~') => $"Remove the character U+{found.Value:X4}.",
            _ => $"Unexpected '{found}'. Check the commas and brackets, and put names and text in double quotes.",
        };
    }

    /// <summary>An open object with the location of its current name, or an open list with its number of values so far.</summary>
    private readonly record struct Level(Range? Name, int Values);
}
