namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>The binary log's kinds of numbers. Lengths are checked, so that a damaged file cannot exhaust the memory.</summary>
internal static class LogBytes
{
    public static void Skip(this BinaryReader reader, long count) =>
        reader.BaseStream.Position += count is >= 0 and <= 1 << 30 ? count : throw new InvalidDataException();

    public static byte[] Take(this BinaryReader reader, long count)
    {
        byte[] bytes = count is >= 0 and <= 1 << 20 ? new byte[count] : throw new InvalidDataException();
        reader.BaseStream.ReadExactly(bytes);
        return bytes;
    }

    public static long Little(this BinaryReader reader, int length)
    {
        long value = 0;
        for (int at = 0; at < length; at++)
            value |= (long)reader.ReadByte() << (8 * at);
        return value;
    }

    public static long Big(this BinaryReader reader, int length)
    {
        long value = 0;
        for (int at = 0; at < length; at++)
            value = (value << 8) | reader.ReadByte();
        return value;
    }

    public static long Packed(this BinaryReader reader) =>
        reader.ReadByte() switch
        {
            252 => reader.Little(2),
            253 => reader.Little(3),
            254 => reader.Little(8),
            byte small => small,
        };
}
