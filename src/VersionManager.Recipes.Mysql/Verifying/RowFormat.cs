using System.Globalization;
using System.Text;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>How the binary log stores the rows of one table, as a table map event describes it.</summary>
internal sealed class RowFormat
{
    // An index has no longer key.
    private const int LongestValue = 3072;
    private static readonly int[] BytesOfDigits = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4];

    private readonly (Kind Kind, int First, int Second)[] _columns;

    /// <summary>Reads the event from its number of columns on.</summary>
    public RowFormat(BinaryReader reader)
    {
        byte[] kinds = reader.Take(reader.Packed());
        reader.Packed();
        _columns = [.. kinds.Select(kind => ReadMetadata(reader, (Kind)kind))];
    }

    // MySQL's enum_field_types.
    private enum Kind : byte
    {
        Tiny = 1,
        Small = 2,
        Integer = 3,
        Float = 4,
        Double = 5,
        Big = 8,
        Medium = 9,
        Date = 10,
        Year = 13,
        Varchar = 15,
        Bit = 16,
        Timestamp = 17,
        Datetime = 18,
        Time = 19,
        CompressedBlob = 140,
        CompressedVarchar = 141,
        Json = 245,
        Decimal = 246,
        Enum = 247,
        Set = 248,
        Blob = 252,
        Char = 254,
        Geometry = 255,
    }

    /// <summary>Reads one image of a row, and stores a condition for each column of the table's key that it has.</summary>
    public void ReadKey(BinaryReader reader, Table table, byte[] present, bool isPartial, string?[] key)
    {
        static bool Has(byte[] bitmap, int at) => at / 8 < bitmap.Length && (bitmap[at / 8] & (1 << (at % 8))) != 0;
        if (isPartial && (reader.Packed() & 1) != 0)
            reader.Skip((_columns.Count(column => column.Kind == Kind.Json) + 7) / 8);
        int[] included = [.. Enumerable.Range(0, _columns.Length).Where(at => Has(present, at))];
        byte[] nulls = reader.Take((included.Length + 7) / 8);
        foreach ((int index, int at) in included.Index())
        {
            int part = Array.IndexOf(table.Key, at);
            Column? column = part < 0 ? null : table.Columns[at];
            string? value = Has(nulls, index) ? "NULL" : ReadValue(reader, _columns[at], column);
            if (column is not null)
                key[part] = value is null ? null : $"{column.Name} <=> {value}";
        }
    }

    private static (Kind, int, int) ReadMetadata(BinaryReader reader, Kind kind)
    {
        switch (kind)
        {
            case Kind.Varchar or Kind.CompressedVarchar:
                return (kind, reader.ReadUInt16(), 0);
            case Kind.Bit or Kind.Decimal:
                return (kind, reader.ReadByte(), reader.ReadByte());
            case Kind.Char:
                // The real kind also holds two inverted bits of the length.
                int real = reader.ReadByte();
                return ((Kind)(real | 0x30), reader.ReadByte() | ((~real & 0x30) << 4), 0);
            case Kind.Float or Kind.Double or Kind.Timestamp or Kind.Datetime or Kind.Time:
            case Kind.Json or Kind.Blob or Kind.CompressedBlob or Kind.Geometry:
                return (kind, reader.ReadByte(), 0);
            default:
                return (kind, 0, 0);
        }
    }

    // Returns a literal, or null if it is not wanted or not possible.
    private static string? ReadValue(BinaryReader reader, (Kind Kind, int First, int Second) format, Column? column)
    {
        (Kind kind, int first, int second) = format;
        long length = kind switch
        {
            Kind.Tiny or Kind.Year => 1,
            Kind.Small => 2,
            Kind.Medium or Kind.Date => 3,
            Kind.Integer or Kind.Float => 4,
            Kind.Big or Kind.Double => 8,
            Kind.Time => 3 + (first + 1) / 2,
            Kind.Timestamp => 4 + (first + 1) / 2,
            Kind.Datetime => 5 + (first + 1) / 2,
            Kind.Bit => second + (first > 0 ? 1 : 0),
            Kind.Enum or Kind.Set => first,
            Kind.Decimal when first >= second => Groups(first, second).Sum(digits => BytesOfDigits[digits]),
            Kind.Varchar or Kind.CompressedVarchar or Kind.Char => reader.Little(first < 256 ? 1 : 2),
            Kind.Blob or Kind.CompressedBlob or Kind.Json or Kind.Geometry => reader.Little(first),
            _ => throw new InvalidDataException(),
        };
        if (column is null || length > LongestValue)
        {
            reader.Skip(length);
            return null;
        }
        byte[] bytes = reader.Take(length);
        if (kind is not (Kind.Varchar or Kind.Char or Kind.Blob))
            return Format(bytes, format, column.IsUnsigned) is string text ? column.Literal(Encoding.ASCII.GetBytes(text)) : null;
        // The log leaves out the padding.
        if (column.Type == "binary")
            Array.Resize(ref bytes, first);
        // After a change of the table's structure, the bytes of a string must not be taken for digits.
        return column.Charset != "" || column.Type.Contains("binary") || column.Type.Contains("blob")
            ? column.Literal(bytes)
            : null;
    }

    private static string? Format(byte[] bytes, (Kind Kind, int First, int Second) format, bool isUnsigned)
    {
        var value = new BinaryReader(new MemoryStream(bytes));
        int pairs = (format.First + 1) / 2;
        string Fraction() => pairs == 0 ? "" : $".{Digits(value.Big(pairs), 2 * pairs)}";
        switch (format.Kind)
        {
            case Kind.Tiny or Kind.Small or Kind.Medium or Kind.Integer or Kind.Big or Kind.Enum:
                int unused = 64 - 8 * bytes.Length;
                long number = value.Little(bytes.Length);
                return isUnsigned || format.Kind == Kind.Enum
                    ? $"{(ulong)number}"
                    : ((number << unused) >> unused).ToString(CultureInfo.InvariantCulture);
            case Kind.Year:
                return $"{(bytes[0] == 0 ? 0 : 1900 + bytes[0])}";
            case Kind.Date:
                long day = value.Little(3);
                return $"{day >> 9:0000}-{(day >> 5) & 15:00}-{day & 31:00}";
            case Kind.Datetime:
                long time = value.Big(5);
                long months = (time >> 22) & 0x1FFFF;
                return $"{months / 13:0000}-{months % 13:00}-{(time >> 17) & 31:00} "
                    + $"{(time >> 12) & 31:00}:{(time >> 6) & 63:00}:{time & 63:00}{Fraction()}";
            case Kind.Timestamp:
                long seconds = value.Big(4);
                string utc = DateTime.UnixEpoch.AddSeconds(seconds).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
                return (seconds == 0 ? "0000-00-00 00:00:00" : utc) + Fraction();
            case Kind.Decimal when bytes.Length > 0:
                return FormatDecimal(bytes, format.First, format.Second);
            default:
                return null;
        }
    }

    // The first bit is set for a positive number, and a negative one has all bits inverted.
    private static string FormatDecimal(byte[] bytes, int precision, int scale)
    {
        bool isNegative = bytes[0] < 0x80;
        bytes[0] ^= 0x80;
        var value = new BinaryReader(new MemoryStream([.. bytes.Select(part => (byte)(isNegative ? ~part : part))]));
        string digits = string.Concat(Groups(precision, scale).Select(count => Digits(value.Big(BytesOfDigits[count]), count)));
        return (isNegative ? "-" : "") + (scale == 0 ? digits : digits.Insert(precision - scale, "."));
    }

    // Each side of the point has groups of nine digits, and the rest at its outer end.
    private static IEnumerable<int> Groups(int precision, int scale) =>
        Enumerable
            .Repeat(9, (precision - scale) / 9 + scale / 9)
            .Prepend((precision - scale) % 9)
            .Append(scale % 9)
            .Where(digits => digits > 0);

    private static string Digits(long value, int count) => $"{(ulong)value}".PadLeft(count, '0');
}
