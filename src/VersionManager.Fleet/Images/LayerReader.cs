using System.Formats.Tar;
using System.Globalization;
using System.Numerics;
using System.Text;

namespace VersionManager.Fleet.Images;

/// <summary>Reads a layer in the ustar, pax or GNU format.</summary>
/// <remarks><see cref="TarReader"/> decodes headers as UTF-8, which corrupts file capabilities and some file names.</remarks>
internal sealed class LayerReader(Stream stream)
{
    private const int MaxExtensionBytes = 1 << 20;

    private readonly byte[] _header = new byte[TarLayout.BlockSize],
        _buffer = new byte[64 * 1024];
    private long _unread;

    /// <summary>Skips to the next entry; null at the end.</summary>
    /// <exception cref="InvalidDataException">A header is invalid.</exception>
    /// <exception cref="EndOfStreamException">The layer is truncated.</exception>
    public LayerEntry? Next(CancellationToken cancellation)
    {
        CopyContent(Stream.Null, cancellation);
        Dictionary<string, string> records = [];
        long budget = MaxExtensionBytes;
        while (ReadHeader())
        {
            var type = (TarEntryType)_header[TarLayout.Type];
            if (
                type
                is not (
                    TarEntryType.ExtendedAttributes
                    or TarEntryType.GlobalExtendedAttributes
                    or TarEntryType.LongPath
                    or TarEntryType.LongLink
                )
            )
            {
                LayerEntry entry = Parse(type, records);
                _unread = entry.Size;
                return entry;
            }
            _unread = Number(TarLayout.Size);
            if (_unread < 0 || _unread > budget)
                throw new InvalidDataException($"an extended header exceeds the limit of {MaxExtensionBytes >> 20} MiB");
            budget -= _unread + TarLayout.BlockSize;
            string text = ReadContent(Encoding.Latin1, cancellation);
            if (type == TarEntryType.ExtendedAttributes)
                ParseRecords(text, records);
            else if (type != TarEntryType.GlobalExtendedAttributes)
                records[type == TarEntryType.LongPath ? "path" : "linkpath"] = text.TrimEnd('\0');
        }
        return records.Count == 0 ? null : throw new EndOfStreamException();
    }

    /// <summary>Copies the content of the current entry.</summary>
    public void CopyContent(Stream target, CancellationToken cancellation)
    {
        int padding = TarLayout.Padding(_unread);
        while (_unread > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            int count = (int)Math.Min(_unread, _buffer.Length);
            stream.ReadExactly(_buffer, 0, count);
            target.Write(_buffer, 0, count);
            _unread -= count;
        }
        // Some tools omit the padding of the last entry.
        _ = stream.ReadAtLeast(_buffer.AsSpan(0, padding), padding, throwOnEndOfStream: false);
    }

    /// <summary>Reads the content of the current entry, whose size the caller has checked.</summary>
    public string ReadContent(Encoding encoding, CancellationToken cancellation)
    {
        using var content = new MemoryStream();
        CopyContent(content, cancellation);
        return encoding.GetString(content.ToArray());
    }

    // Each record is "LENGTH KEY=VALUE\n". The length covers all of it, and the value may contain any byte.
    private static void ParseRecords(ReadOnlySpan<char> text, Dictionary<string, string> records)
    {
        while (!text.IsEmpty)
        {
            int space = text.IndexOf(' '),
                equals = text.IndexOf('=');
            int length =
                space > 0 && int.TryParse(text[..space], NumberStyles.None, CultureInfo.InvariantCulture, out int value)
                    ? value
                    : 0;
            if (equals <= space || length <= equals || length > text.Length || text[length - 1] != '\n')
                throw new InvalidDataException("an extended header is malformed");
            records[text[(space + 1)..equals].ToString()] = text[(equals + 1)..(length - 1)].ToString();
            text = text[length..];
        }
    }

    private bool ReadHeader()
    {
        int count = stream.ReadAtLeast(_header, _header.Length, throwOnEndOfStream: false);
        if (!_header.AsSpan(0, count).ContainsAnyExcept((byte)0))
            return false;
        if (count < _header.Length || Number(TarLayout.Checksum) != TarLayout.ChecksumOf(_header))
            throw new InvalidDataException("a tar header is damaged");
        return true;
    }

    private LayerEntry Parse(TarEntryType type, Dictionary<string, string> records)
    {
        string prefix = Text(TarLayout.Magic) == "ustar" ? Text(TarLayout.Prefix) : "",
            name = records.GetValueOrDefault("path") ?? $"{prefix}/{Text(TarLayout.Name)}".TrimStart('/');
        if (type == TarEntryType.SparseFile || records.Keys.Any(key => key.StartsWith("GNU.sparse.", StringComparison.Ordinal)))
            throw new InvalidDataException($"'{LayerEntry.Decode(name)}' is a sparse tar entry, which is not supported");
        // POSIX treats unknown types as regular files. The oldest format marks folders only by a slash.
        if (type is < TarEntryType.RegularFile or > TarEntryType.Fifo)
            type = name.EndsWith('/') ? TarEntryType.Directory : TarEntryType.RegularFile;
        return new LayerEntry(type, name)
        {
            Link = records.GetValueOrDefault("linkpath") ?? Text(TarLayout.Link),
            Mode = Number(TarLayout.Mode) & 0xfff,
            User = (uint)Value("uid", TarLayout.User),
            Group = (uint)Value("gid", TarLayout.Group),
            Size = type == TarEntryType.RegularFile ? checked((long)(ulong)Value("size", TarLayout.Size)) : 0,
            Modified = Value("mtime", TarLayout.Modified),
            Attributes = [.. records.Where(record => record.Key.StartsWith("SCHILY.xattr.", StringComparison.Ordinal))],
        };

        decimal Value(string key, Range field) =>
            !records.TryGetValue(key, out string? text) ? Number(field)
            : decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal value) ? value
            : throw new InvalidDataException($"'{key}' in an extended header is not a number");
    }

    private string Text(Range field) => Encoding.Latin1.GetString(_header.AsSpan(field)).Split('\0', 2)[0];

    private long Number(Range field)
    {
        ReadOnlySpan<byte> bytes = _header.AsSpan(field);
        // GNU tar writes large and negative numbers in binary.
        if (bytes[0] is 0x80 or 0xff)
            return (long)new BigInteger(bytes[1..], isUnsigned: bytes[0] == 0x80, isBigEndian: true);
        long number = 0;
        foreach (byte digit in bytes.Trim(" \0"u8))
            number = digit is >= (byte)'0' and <= (byte)'7'
                ? (number * 8) + digit - '0'
                : throw new InvalidDataException("a tar header is damaged");
        return number;
    }
}
