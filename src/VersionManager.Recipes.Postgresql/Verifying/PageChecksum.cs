using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>PostgreSQL's data checksum (storage/checksum_impl.h), for pages that no server is asked to read.</summary>
internal static class PageChecksum
{
    private const int Offset = 8,
        Lanes = 32;
    private const uint Prime = 16777619;

    // csharpier-ignore
    private static ReadOnlySpan<uint> Seeds =>
    [
        0x5B1F36E9, 0xB8525960, 0x02AB50AA, 0x1DE66D2A, 0x79FF467A, 0x9BB9F8A3, 0x217E7CD2, 0x83E13D2C,
        0xF8D4474F, 0xE39EB970, 0x42C6AE16, 0x993216FA, 0x7B093B5D, 0x98DAFF3C, 0xF718902A, 0x0B1C9CDB,
        0xE58F764B, 0x187636BC, 0x5D7B3BB1, 0xE73DE7DE, 0x92BEC979, 0xCCA6C0B2, 0x304A0979, 0x85AA43D4,
        0x783125BB, 0x6CA8EAA2, 0xE407EAC6, 0x4B5CFC3E, 0x9FBF8C76, 0x15CA20BE, 0xF2CA9FD3, 0x959BD756,
    ];

    /// <summary>A page that was never written has no checksum.</summary>
    public static bool IsValid(ReadOnlySpan<byte> page, long block)
    {
        Span<uint> sums = [.. Seeds];
        Span<uint> row = stackalloc uint[Lanes];
        ReadOnlySpan<uint> words = MemoryMarshal.Cast<byte, uint>(page);
        words[..Lanes].CopyTo(row);
        MemoryMarshal.AsBytes(row).Slice(Offset, sizeof(ushort)).Clear();
        Mix(sums, row);
        for (int at = Lanes; at < words.Length; at += Lanes)
            Mix(sums, words.Slice(at, Lanes));
        row.Clear();
        Mix(sums, row);
        Mix(sums, row);
        uint result = (uint)block;
        foreach (uint sum in sums)
            result ^= sum;
        return BinaryPrimitives.ReadUInt16LittleEndian(page[Offset..]) == result % 65535 + 1 || !page.ContainsAnyExcept((byte)0);
    }

    private static void Mix(Span<uint> sums, ReadOnlySpan<uint> row)
    {
        for (int lane = 0; lane < Lanes; lane += Vector<uint>.Count)
        {
            Vector<uint> mixed = new Vector<uint>(sums[lane..]) ^ new Vector<uint>(row[lane..]);
            ((mixed * Prime) ^ (mixed >>> 17)).CopyTo(sums[lane..]);
        }
    }
}
