using System.IO.Compression;
using System.Text.Unicode;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Decides what the journal keeps of a message. A body that cannot be checked for credentials is omitted.</summary>
internal static class StoredMessage
{
    private const int MaxHeaderCharacters = 16 << 10;

    public static JournalMessage Of(CapturedMessage message)
    {
        Dictionary<string, string> headers = [];
        int left = MaxHeaderCharacters;
        foreach ((string name, StringValues values) in message.Headers.OrderBy(header => header.Value.ToString().Length))
        {
            if (
                !TransferHeaders.IsHopByHop(name)
                && JournalRedaction.Header(name, values.ToString()) is { } value
                && (left -= name.Length + value.Length) >= 0
            )
                headers[name.ToLowerInvariant()] = value;
        }
        CapturedBody? body = Decompress(message);
        string? text = body is null ? null : Redact(body, Find(message, "Content-Type"));
        return new JournalMessage(
            headers,
            text,
            text is null ? BodyState.Omitted
                : body!.IsComplete ? BodyState.Complete
                : BodyState.Truncated
        );
    }

    private static string Find(CapturedMessage message, string name) =>
        message
            .Headers.FirstOrDefault(header => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Value.ToString()
            .ToLowerInvariant();

    private static string? Redact(CapturedBody body, string type)
    {
        char[] characters = new char[body.Start.Length];
        Utf8.ToUtf16(body.Start, characters, out int read, out int written, replaceInvalidSequences: false, body.IsComplete);
        string text = new(characters, 0, written);
        // The limit may have cut the last character. Binary formats have no field names to go by.
        if (
            body.Start.Length - read > (body.IsComplete ? 0 : 3)
            || text.Any(c => c is < ' ' and not ('\t' or '\r' or '\n'))
            || (
                text.Length > 0
                && (type.Contains("proto", StringComparison.Ordinal) || type.Contains("grpc", StringComparison.Ordinal))
            )
        )
            return null;
        // Clients such as curl send JSON with the content type of a form.
        if (text.AsSpan().TrimStart() is ['{' or '[', ..])
            return JournalRedaction.Json(body.Start.AsSpan(0, read), body.IsComplete) ?? JournalRedaction.Text(text);
        return type.StartsWith("application/x-www-form-urlencoded", StringComparison.Ordinal) && !text.Any(char.IsWhiteSpace)
            ? JournalRedaction.Form(text)
            : JournalRedaction.Text(text);
    }

    /// <summary>The body without its content encoding; null if it was not seen or cannot be decoded.</summary>
    public static CapturedBody? Decompress(CapturedMessage message)
    {
        string encoding = Find(message, "Content-Encoding");
        if (message.Body is not { Start.Length: > 0 } body || encoding is "" or "identity")
            return message.Body;
        using var source = new MemoryStream(body.Start);
        using Stream? plain = encoding switch
        {
            "gzip" => new GZipStream(source, CompressionMode.Decompress),
            "deflate" => new ZLibStream(source, CompressionMode.Decompress),
            "br" => new BrotliStream(source, CompressionMode.Decompress),
            _ => null,
        };
        try
        {
            byte[] start = new byte[BodyTap.Limit + 1];
            return plain?.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) is { } length
                ? new CapturedBody(start[..Math.Min(length, BodyTap.Limit)], body.IsComplete && length <= BodyTap.Limit)
                : null;
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException or IOException)
        {
            return null;
        }
    }
}
