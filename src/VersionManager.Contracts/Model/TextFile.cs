using System.Text;

namespace VersionManager.Contracts;

/// <summary>Decodes text files that people edit. Windows PowerShell and Notepad write byte order marks and UTF-16.</summary>
public static class TextFile
{
    // UTF-32 comes first because its little-endian mark begins with that of UTF-16.
    private static readonly Encoding[] Encodings =
    [
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
        new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true),
    ];

    /// <summary>Converts content with a byte order mark to UTF-8 without one.</summary>
    /// <returns>The content unchanged if it has no mark, or is invalid in the mark's encoding.</returns>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> content)
    {
        if (Array.Find(Encodings, candidate => content.Span.StartsWith(candidate.Preamble)) is not { } encoding)
            return content;
        try
        {
            return Encoding.UTF8.GetBytes(encoding.GetString(content.Span[encoding.Preamble.Length..]));
        }
        catch (DecoderFallbackException)
        {
            // The caller's parser rejects it. Replacement characters would silently change a value.
            return content;
        }
    }
}
