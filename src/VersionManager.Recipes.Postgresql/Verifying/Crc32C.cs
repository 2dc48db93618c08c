using System.Buffers.Binary;
using System.Numerics;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>
/// CRC-32C with eight table lookups that do not depend on each other ("slicing by 8"). The native program must run without
/// SSE 4.2, so <see cref="BitOperations.Crc32C(uint, ulong)"/> is compiled to a loop that is several times slower.
/// </summary>
internal static class Crc32C
{
    private static readonly uint[] Table = MakeTable();

    public static uint Append(uint crc, ReadOnlySpan<byte> bytes)
    {
        uint[] table = Table;
        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            ulong word = BinaryPrimitives.ReadUInt64LittleEndian(bytes) ^ crc;
            crc = table[0x700 + (byte)word] ^ table[0x600 + (byte)(word >> 8)];
            crc ^= table[0x500 + (byte)(word >> 16)] ^ table[0x400 + (byte)(word >> 24)];
            crc ^= table[0x300 + (byte)(word >> 32)] ^ table[0x200 + (byte)(word >> 40)];
            crc ^= table[0x100 + (byte)(word >> 48)] ^ table[(byte)(word >> 56)];
        }
        foreach (byte last in bytes)
            crc = BitOperations.Crc32C(crc, last);
        return crc;
    }

    // Entry 256 * n + b is the CRC of the byte b, followed by n zero bytes.
    private static uint[] MakeTable()
    {
        uint[] table = new uint[8 * 256];
        for (int i = 0; i < table.Length; i++)
            table[i] = i < 256 ? BitOperations.Crc32C(0, (byte)i) : BitOperations.Crc32C(table[i - 256], (byte)0);
        return table;
    }
}
