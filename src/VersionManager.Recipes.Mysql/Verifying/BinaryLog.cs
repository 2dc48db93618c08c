using System.Globalization;
using System.Text;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>A place between two transactions in a server's binary log.</summary>
internal sealed record LogPosition(string File, long Offset);

/// <summary>
/// Reads which rows a server has changed from the files of its binary log. It takes only their keys: the values that are compared
/// come from the servers. mysqlbinlog would take too long to start in the pause, and prints strings ambiguously.
/// </summary>
/// <param name="tables">Finds a table by its quoted name. The rows of other tables are skipped.</param>
/// <param name="changes">Gets what is read.</param>
internal sealed class BinaryLog(Func<string, Table?> tables, Changes changes)
{
    private const int HeaderLength = 19;
    private const int LongestStatement = 1 << 20;
    private readonly Dictionary<long, (Table Table, RowFormat Format)> _mapped = [];

    /// <summary>The files between two positions, each with its part. The last is not rotated yet.</summary>
    /// <exception cref="IOException">The server has purged or reset its log.</exception>
    public static IEnumerable<(string Path, long From, long To)> Parts(string folder, LogPosition from, LogPosition to)
    {
        static int Number(LogPosition position) => int.Parse(Path.GetExtension(position.File)[1..], CultureInfo.InvariantCulture);
        if (Number(from) > Number(to) || (from.File == to.File && from.Offset > to.Offset))
            throw new IOException("The binary log was reset.");
        for (int number = Number(from); from != to && number <= Number(to); number++)
        {
            string path = Path.Join(folder, Path.ChangeExtension(to.File, $"{number:000000}"));
            yield return (
                path,
                number == Number(from) ? from.Offset : 4,
                number == Number(to) ? to.Offset : new FileInfo(path).Length
            );
        }
    }

    /// <exception cref="IOException">The server has purged or reset its log.</exception>
    public void Read(string folder, LogPosition from, LogPosition to)
    {
        foreach ((string path, long start, long end) in Parts(folder, from, to))
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 16 << 10);
            Read(file, start, end);
        }
    }

    /// <exception cref="IOException">No event starts at that offset, or one ends beyond the file.</exception>
    public void Read(Stream file, long from, long to)
    {
        var reader = new BinaryReader(file);
        if (reader.ReadUInt32() != 0x6E6962FE)
        {
            // It is encrypted.
            changes.AddUnreadable();
            return;
        }
        long fileLength = file.Length;
        // The first event ends with the checksums' algorithm and its own checksum.
        file.Position = ReadHeader(reader, 4, fileLength).End - 5;
        int checksum = reader.ReadByte() == 1 ? 4 : 0;
        for (long start = from; start < to; )
        {
            (byte type, start) = ReadHeader(reader, start, fileLength);
            try
            {
                ReadEvent(reader, type, start - checksum);
            }
            catch (Exception error) when (error is InvalidDataException or EndOfStreamException)
            {
                changes.AddUnreadable();
            }
        }
    }

    private static (byte Type, long End) ReadHeader(BinaryReader reader, long start, long fileLength)
    {
        reader.BaseStream.Position = start;
        reader.Skip(4);
        byte type = reader.ReadByte();
        reader.Skip(4);
        long end = start + reader.ReadUInt32();
        // MariaDB 11.4 and later leave the position out within a transaction.
        bool isValid = (reader.ReadUInt32() is var next && (next == (uint)end || next == 0)) && end >= start + HeaderLength;
        reader.Skip(2);
        return isValid && end <= fileLength ? (type, end) : throw new IOException($"The binary log has no event at {start}.");
    }

    private void ReadEvent(BinaryReader reader, byte type, long end)
    {
        switch (type)
        {
            case 2:
                reader.Skip(8);
                int length = reader.ReadByte();
                reader.Skip(2);
                reader.Skip(reader.ReadUInt16());
                string schema = Encoding.UTF8.GetString(reader.Take(length + 1).AsSpan(..^1));
                changes.AddStatement(
                    Encoding.Latin1.GetString(reader.Take(Math.Min(end - reader.BaseStream.Position, LongestStatement))),
                    schema
                );
                break;
            case 19:
                ReadTableMap(reader);
                break;
            // Inserts, updates and deletions in two versions, and updates of parts of JSON documents.
            case 23 or 24 or 25 or 30 or 31 or 32 or 39:
                ReadRows(reader, type, end);
                break;
            // LOAD DATA as a statement, an incident, a compressed transaction, and MariaDB's compressed events.
            case 18 or 26 or 40 or (>= 165 and <= 171):
                changes.AddUnreadable();
                break;
        }
    }

    private void ReadTableMap(BinaryReader reader)
    {
        long id = reader.Little(6);
        reader.Skip(2);
        string Name() => Encoding.UTF8.GetString(reader.Take(reader.ReadByte() + 1).AsSpan(..^1));
        _mapped.Remove(id);
        (string schema, string name) = (Name(), Name());
        changes.AddTable(schema, name);
        if (tables(Session.Identifier(schema, name)) is Table table)
            _mapped[id] = (table, new RowFormat(reader));
    }

    private void ReadRows(BinaryReader reader, byte type, long end)
    {
        if (!_mapped.TryGetValue(reader.Little(6), out var mapped))
            return;
        (Table table, RowFormat format) = mapped;
        reader.Skip(2);
        if (type >= 30)
            reader.Skip(reader.ReadUInt16() - 2);
        long bitmap = (reader.Packed() + 7) / 8;
        byte[]? before = type is 23 or 30 ? null : reader.Take(bitmap);
        byte[]? after = type is 25 or 32 ? null : reader.Take(bitmap);
        for (long row = reader.BaseStream.Position; row < end; row = reader.BaseStream.Position)
        {
            // An image can leave out the columns that did not change, or that got their defaults.
            string?[] key = new string?[table.Key.Length];
            string Locate(byte[] present, bool isPartial)
            {
                format.ReadKey(reader, table, present, isPartial, key);
                return string.Join(" AND ", key.OfType<string>());
            }
            string? old = before is null ? null : Locate(before, false);
            string? now = after is null ? null : Locate(after, type == 39);
            if (reader.BaseStream.Position > end || reader.BaseStream.Position == row)
                throw new InvalidDataException();
            changes.AddRow(table, old, now);
        }
    }
}
