using System.IO.Compression;
using Microsoft.Extensions.Primitives;

namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>A response in memory.</summary>
/// <param name="Status">The status.</param>
/// <param name="Headers">The headers and trailers.</param>
/// <param name="Body">The body as it was sent; null if it is too large or incomplete.</param>
internal sealed record ResponseSnapshot(int Status, KeyValuePair<string, StringValues>[] Headers, ReadOnlyMemory<byte>? Body)
{
    /// <summary>The largest body that is compared, before and after decompression.</summary>
    public const int MaxBodyBytes = 512 << 10;

    /// <summary>The values of a header.</summary>
    public StringValues this[string name]
    {
        get
        {
            foreach ((string key, StringValues values) in Headers)
            {
                if (key.Equals(name, StringComparison.OrdinalIgnoreCase))
                    return values;
            }
            return default;
        }
    }

    /// <summary>Takes the status and headers of a message whose body has been read.</summary>
    public static ResponseSnapshot Of(HttpResponseMessage message, ReadOnlyMemory<byte>? body) =>
        new(
            (int)message.StatusCode,
            [
                .. message
                    .Headers.NonValidated.Concat(message.Content.Headers.NonValidated)
                    .Concat(message.TrailingHeaders.NonValidated.Where(trailer => trailer.Key == "grpc-status"))
                    .Select(header => KeyValuePair.Create(header.Key, new StringValues([.. header.Value]))),
            ],
            body
        );

    /// <summary>The body without its content encoding; null if that is unknown or the result is too large.</summary>
    /// <exception cref="InvalidDataException">The body is not in the encoding that it claims.</exception>
    public ReadOnlyMemory<byte>? Decode()
    {
        string encoding = this["Content-Encoding"].ToString().Trim().ToUpperInvariant();
        if (Body is not { IsEmpty: false } body || encoding is "" or "IDENTITY")
            return Body;
        using var source = new MemoryStream(body.ToArray());
        using Stream? decoder = encoding switch
        {
            "GZIP" or "X-GZIP" => new GZipStream(source, CompressionMode.Decompress),
            "DEFLATE" when (body.Span[0] & 0x0f) == 8 => new ZLibStream(source, CompressionMode.Decompress),
            "DEFLATE" => new DeflateStream(source, CompressionMode.Decompress),
            "BR" => new BrotliStream(source, CompressionMode.Decompress),
            _ => null,
        };
        if (decoder is null)
            return null;
        var decoded = new BoundedBuffer(MaxBodyBytes);
        Span<byte> chunk = stackalloc byte[4096];
        try
        {
            for (int read; !decoded.HasOverflowed && (read = decoder.Read(chunk)) > 0; )
                decoded.Append(chunk[..read]);
        }
        catch (Exception e) when (e is InvalidOperationException or IOException)
        {
            throw new InvalidDataException(e.Message, e);
        }
        return decoded.Content;
    }
}
