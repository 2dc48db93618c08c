using System.Buffers.Text;
using System.Security.Cryptography;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Redis.Protocol;

/// <summary>Which strings of a response are needed as they are. A long one among the others is replaced by its hash.</summary>
internal enum Verbatim
{
    None,

    /// <summary>The first string of each pair.</summary>
    Names,
    All,
}

/// <summary>Reads responses with their structure. Unlike <see cref="RespInput"/>, it never buffers a whole value.</summary>
internal sealed class ResponseInput(Stream stream)
{
    public const int LongestText = 16 << 10;
    private const int DeepestNesting = 16;
    private readonly byte[] _buffer = new byte[1 << 16];
    private int _start;
    private int _end;

    private Span<byte> Unread => _buffer.AsSpan(_start.._end);

    /// <exception cref="IOException">The input has ended, or is not RESP.</exception>
    public Response Read(Verbatim verbatim) => Read(verbatim, index: 0, depth: 0);

    private static IOException Invalid() => new("The data is not in the Redis protocol.");

    private Response Read(Verbatim verbatim, long index, int depth)
    {
        if (ReadLine() is not [byte first, .. Span<byte> rest])
            throw Invalid();
        char kind = (char)first;
        if (kind is not ('$' or '*' or '>' or '%'))
            return new(kind, kind == '_' ? null : RawText.Encoding.GetString(rest), null);
        if (!Utf8Parser.TryParse(rest, out int length, out _) || depth > DeepestNesting)
            throw Invalid();
        if (length < 0)
            return default;
        if (kind == '$')
            return new(kind, ReadText(length, verbatim == Verbatim.All || (verbatim == Verbatim.Names && index % 2 == 0)), null);
        var items = new List<Response>(Math.Min(length, 1024));
        while (items.Count < (kind == '%' ? 2L * length : length))
            items.Add(Read(verbatim, items.Count, depth + 1));
        return new(kind, null, [.. items]);
    }

    private Span<byte> ReadLine()
    {
        int length;
        while ((length = Unread.IndexOf("\r\n"u8)) < 0)
            Fill();
        Span<byte> line = Unread[..length];
        _start += length + 2;
        return line;
    }

    private string ReadText(int length, bool isVerbatim)
    {
        string text =
            length <= LongestText ? RawText.Encoding.GetString(Take(length))
            : isVerbatim ? string.Concat(Pieces(length).Select(piece => RawText.Encoding.GetString(Take(piece))))
            : Hash(length);
        return Take(2).SequenceEqual("\r\n"u8) ? text : throw Invalid();
    }

    // Raw text never has the first character, so no value equals a hash.
    private string Hash(int length)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (int piece in Pieces(length))
            hash.AppendData(Take(piece));
        return $"\u0100{Convert.ToHexString(hash.GetHashAndReset())}";
    }

    private static IEnumerable<int> Pieces(int length)
    {
        for (; length > 0; length -= LongestText)
            yield return Math.Min(length, LongestText);
    }

    private Span<byte> Take(int length)
    {
        while (Unread.Length < length)
            Fill();
        return _buffer.AsSpan((_start += length) - length, length);
    }

    private void Fill()
    {
        Unread.CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        int count = _end < _buffer.Length ? stream.Read(_buffer.AsSpan(_end)) : throw Invalid();
        _end += count > 0 ? count : throw new EndOfStreamException("It was closed.");
    }
}
