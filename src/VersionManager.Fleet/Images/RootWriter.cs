using System.Formats.Tar;
using System.Globalization;
using System.Text;

namespace VersionManager.Fleet.Images;

/// <summary>Writes a pax archive that depends only on its entries.</summary>
/// <remarks><see cref="TarWriter"/> cannot write binary attributes, and puts the process id into extended headers.</remarks>
internal sealed class RootWriter(Stream stream)
{
    private static readonly byte[] Zeros = new byte[2 * TarLayout.BlockSize];

    /// <summary>Writes an entry; <paramref name="content"/> writes its <see cref="LayerEntry.Size"/> bytes.</summary>
    public void Write(LayerEntry entry, Action<Stream>? content = null)
    {
        var records = new StringBuilder();
        byte[] header = Header(entry, records);
        foreach ((string key, string value) in entry.Attributes)
            records.Append(Record(key, value));
        if (records.Length > 0)
        {
            var extension = new LayerEntry(TarEntryType.ExtendedAttributes, "PaxHeader") { Size = records.Length };
            Write(extension, target => target.Write(Encoding.Latin1.GetBytes(records.ToString())));
        }
        stream.Write(header);
        content?.Invoke(stream);
        stream.Write(Zeros, 0, TarLayout.Padding(entry.Size));
    }

    /// <summary>Writes the end of the archive.</summary>
    public void Finish() => stream.Write(Zeros);

    // A value that does not fit its field goes into a pax record.
    private static byte[] Header(LayerEntry entry, StringBuilder records)
    {
        byte[] header = new byte[TarLayout.BlockSize];
        header[TarLayout.Type] = (byte)entry.Type;
        Put(TarLayout.Magic, "ustar");
        Put(TarLayout.Version, "00");
        Octal(TarLayout.Mode, entry.Mode);
        Text(TarLayout.Name, "path", entry.Name);
        Text(TarLayout.Link, "linkpath", entry.Link);
        Number(TarLayout.User, "uid", entry.User);
        Number(TarLayout.Group, "gid", entry.Group);
        Number(TarLayout.Size, "size", entry.Size);
        Number(TarLayout.Modified, "mtime", entry.Modified);
        Octal(TarLayout.Checksum, TarLayout.ChecksumOf(header));
        return header;

        void Put(Range field, string text) => Encoding.Latin1.GetBytes(text, header.AsSpan(field));

        void Octal(Range field, long value) => Put(field, Convert.ToString(value, 8).PadLeft(Width(field) - 1, '0'));

        void Text(Range field, string key, string value)
        {
            Put(field, value[..Math.Min(value.Length, Width(field))]);
            if (value.Length > Width(field))
                records.Append(Record(key, value));
        }

        void Number(Range field, string key, decimal value)
        {
            bool fits = value >= 0 && value < 1L << (3 * (Width(field) - 1));
            Octal(field, fits ? (long)value : 0);
            if (!fits || !decimal.IsInteger(value))
                records.Append(Record(key, value.ToString(CultureInfo.InvariantCulture)));
        }
    }

    private static int Width(Range field) => field.End.Value - field.Start.Value;

    private static string Record(string key, string value)
    {
        string rest = $" {key}={value}\n";
        // The length includes its own digits.
        return Digits(rest.Length + Digits(rest.Length + Digits(rest.Length).Length).Length) + rest;

        static string Digits(int number) => number.ToString(CultureInfo.InvariantCulture);
    }
}
