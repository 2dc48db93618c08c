using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace VersionManager.ProxyService.Settings;

/// <summary>Replaces secrets in output with <c>***</c>.</summary>
internal sealed class Redactor
{
    // Shorter parts of a secret, such as a line with one brace, would match unrelated output.
    private const int ShortestFragment = 4;

    private readonly byte[][] _longestFirst;
    private readonly SearchValues<byte> _firstBytes;

    /// <summary>A redactor of <paramref name="secrets"/>, their lines and their usual escaped forms.</summary>
    public Redactor(IEnumerable<string> secrets)
    {
        _longestFirst =
        [
            .. secrets
                .SelectMany(FormsOf)
                .Where(form => form.Length > 0)
                .Distinct(StringComparer.Ordinal)
                .Select(Encoding.UTF8.GetBytes)
                .OrderByDescending(form => form.Length),
        ];
        _firstBytes = SearchValues.Create([.. _longestFirst.Select(form => form[0])]);
    }

    /// <summary>Changes nothing.</summary>
    public static Redactor None { get; } = new([]);

    private static ReadOnlySpan<byte> Mask => "***"u8;

    /// <summary>Redacts a complete text.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public string? Redact(string? text) => text is null ? null : RedactToText(Encoding.UTF8.GetBytes(text));

    /// <summary>Redacts a text whose start was cut off, possibly inside a secret or a character.</summary>
    public string RedactTail(string tail)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(tail.TrimStart('\uFFFD'));
        int longest = Math.Min(bytes.Length, _longestFirst.FirstOrDefault()?.Length ?? 0);
        for (int length = longest; length >= ShortestFragment; length--)
        {
            if (_longestFirst.Any(form => form.AsSpan().EndsWith(bytes.AsSpan(0, length))))
                return RedactToText([.. Mask, .. bytes.AsSpan(length)]);
        }
        return RedactToText(bytes);
    }

    /// <summary>Redacts what remains of secrets in which another filter has masked some words.</summary>
    public string RedactBesideMasks(string text)
    {
        string[] pieces = text.Split("***");
        return string.Join("***", pieces.Select((piece, index) => Trim(piece, index > 0, index < pieces.Length - 1)));

        string Trim(string piece, bool followsMask, bool precedesMask)
        {
            byte[] bytes = Encoding.UTF8.GetBytes(followsMask ? RedactTail(piece) : piece);
            if (
                followsMask
                && precedesMask
                && bytes.Length >= ShortestFragment
                && _longestFirst.Any(form => form.AsSpan().IndexOf(bytes) >= 0)
            )
                return "";
            byte[] head = Redact(bytes, isFinal: !precedesMask, out byte[] start);
            return Encoding.UTF8.GetString(start.Length < ShortestFragment ? [.. head, .. start] : head);
        }
    }

    /// <summary>Redacts a part of a stream.</summary>
    /// <param name="input">The part.</param>
    /// <param name="isFinal">Whether the stream ends here.</param>
    /// <param name="undecided">The end of the input that may start a secret. Put it before the next part.</param>
    public byte[] Redact(ReadOnlySpan<byte> input, bool isFinal, out byte[] undecided)
    {
        var output = new ArrayBufferWriter<byte>();
        while (input.IndexOfAny(_firstBytes) is >= 0 and var start)
        {
            output.Write(input[..start]);
            input = input[start..];
            int length = MatchLength(input, isFinal);
            if (length > input.Length)
            {
                undecided = input.ToArray();
                return output.WrittenSpan.ToArray();
            }
            output.Write(length > 0 ? Mask : input[..1]);
            input = input[Math.Max(length, 1)..];
        }
        undecided = [];
        return [.. output.WrittenSpan, .. input];
    }

    private string RedactToText(ReadOnlySpan<byte> input) => Encoding.UTF8.GetString(Redact(input, isFinal: true, out _));

    private int MatchLength(ReadOnlySpan<byte> input, bool isFinal)
    {
        foreach (byte[] form in _longestFirst)
        {
            if (input.StartsWith(form) || (!isFinal && form.AsSpan().StartsWith(input)))
                return form.Length;
        }
        return 0;
    }

    private static IEnumerable<string> FormsOf(string secret) =>
        secret
            .Split(['\r', '\n'], StringSplitOptions.TrimEntries)
            .Where(line => line.Length >= ShortestFragment)
            .Append(secret.Trim())
            .SelectMany(Escapes);

    // Plain, and as in a URL, JSON, a shell trace and SQL.
    private static string[] Escapes(string text) =>
        [
            text,
            Uri.EscapeDataString(text),
            JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value,
            text.Replace("'", @"'\''", StringComparison.Ordinal),
            text.Replace("'", "''", StringComparison.Ordinal),
        ];
}
