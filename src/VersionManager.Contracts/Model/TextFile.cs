using System.Text;

namespace VersionManager.Contracts;

/// <summary>Decodes text files that people edit. Windows PowerShell and Notepad write byte order marks and UTF-16.</summary>
public static class TextFile
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The encoding by its byte order mark, or by the zero bytes of a first ASCII character; otherwise UTF-8.</summary>
    /// <returns>An encoding that throws on invalid bytes and writes no byte order mark.</returns>
    public static Encoding EncodingOf(ReadOnlySpan<byte> content) =>
        content switch
        {
            // UTF-32 comes first because its little-endian mark begins with that of UTF-16.
            [0xFF, 0xFE, 0, 0, ..] or [> 0, 0, 0, 0, ..] => Utf32(bigEndian: false),
            [0, 0, 0xFE, 0xFF, ..] or [0, 0, 0, > 0, ..] => Utf32(bigEndian: true),
            [0xFF, 0xFE, ..] or [> 0, 0, ..] => Utf16(bigEndian: false),
            [0xFE, 0xFF, ..] or [0, > 0, ..] => Utf16(bigEndian: true),
            _ => Utf8,
        };

    /// <summary>Converts content to UTF-8 without a byte order mark.</summary>
    /// <returns>The content unchanged if it is invalid UTF-16 or UTF-32.</returns>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> content)
    {
        try
        {
            if (EncodingOf(content.Span) is not UTF8Encoding and var encoding)
                content = Utf8.GetBytes(encoding.GetString(content.Span));
        }
        catch (DecoderFallbackException)
        {
            // The caller's parser rejects it. Replacement characters would silently change a value.
            return content;
        }
        while (content.Span.StartsWith(Encoding.UTF8.Preamble))
            content = content[Encoding.UTF8.Preamble.Length..];
        return content;
    }

    /// <summary>The text with LF line endings. Invalid bytes, as in a Latin-1 comment, become U+FFFD.</summary>
    public static string Decode(ReadOnlyMemory<byte> content)
    {
        var lenient = Encoding.GetEncoding(EncodingOf(content.Span).CodePage);
        return lenient
            .GetString(content.Span)
            .TrimStart('\uFEFF')
            .Replace("\r\n", "\n", StringComparison.Ordinal)
            .Replace('\r', '\n')
            // Concatenated files have byte order marks in the middle.
            .Replace("\n\uFEFF", "\n", StringComparison.Ordinal);
    }

    /// <summary>Reads a file as <see cref="Decode"/> does.</summary>
    /// <exception cref="IOException">The file cannot be read, or has more than <paramref name="limit"/> bytes.</exception>
    public static string ReadText(string path, int limit = InputFile.DefaultLimit) => Decode(InputFile.Read(path, limit));

    /// <summary>Keys or signatures as OpenSSH requires them: each line trimmed and ended by LF, and no blank lines around
    /// them.</summary>
    public static string DecodeTrimmed(ReadOnlyMemory<byte> content) =>
        string.Join('\n', Decode(content).Trim().Split('\n', StringSplitOptions.TrimEntries)) + "\n";

    private static UnicodeEncoding Utf16(bool bigEndian) => new(bigEndian, byteOrderMark: false, throwOnInvalidBytes: true);

    private static UTF32Encoding Utf32(bool bigEndian) => new(bigEndian, byteOrderMark: false, throwOnInvalidCharacters: true);
}
