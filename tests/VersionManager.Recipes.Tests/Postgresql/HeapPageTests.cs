using System.Buffers.Binary;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Tests;

public sealed class HeapPageTests
{
    private const int Frozen = 0x0B00;

    [Theory]
    [InlineData(0x0900, 2, false)] // inserted
    [InlineData(0x0904, 2, true)] // with a value in the TOAST table
    [InlineData(0x11C0, 2, false)] // locked by several transactions
    [InlineData(0x0504, 1, false)] // deleted
    [InlineData(0x0A00, 1, false)] // rolled back
    public void Read_RowWithHints_IsCountedIfVisible(int flags, int rows, bool hasToast) =>
        Assert.Equal(new(rows, hasToast), HeapPage.Read(PageWith(Frozen, flags)));

    [Theory]
    [InlineData(0x0800)] // the insert
    [InlineData(0x0100)] // the delete
    [InlineData(0x1100)] // an update beside a lock
    public void Read_TransactionWithoutHint_IsNull(int flags) => Assert.Null(HeapPage.Read(PageWith(Frozen, flags)));

    [Theory]
    [InlineData(12, 0)]
    [InlineData(12, 9000)]
    [InlineData(24, 0x8000 | 8190)]
    public void Read_OffsetOutsideThePage_IsNull(int at, ushort value)
    {
        byte[] page = PageWith(Frozen);
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(at), value);

        Assert.Null(HeapPage.Read(page));
    }

    [Fact]
    public void Read_RowThatStartsInTheHeader_IsNull()
    {
        byte[] page = PageWith(Frozen);
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(24), 0x8000 | 16);
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(16 + 20), Frozen);

        Assert.Null(HeapPage.Read(page));
    }

    [Theory]
    [InlineData(0, 0xFF, true)] // the WAL position
    [InlineData(8, 0xFF, true)] // the checksum
    [InlineData(20, 0xFF, true)] // the oldest transaction to prune
    [InlineData(8192 - 32 + 21, 0x0F, true)] // a row's hints
    [InlineData(8192 - 32 + 21, 0x10, false)] // its other flags
    [InlineData(8192 - 32 + 20, 0x01, false)]
    [InlineData(8192 - 1, 0x01, false)] // its data
    [InlineData(10, 0x04, false)] // all rows are visible
    [InlineData(25, 0x80, false)] // a line pointer's state
    [InlineData(13, 0x80, false)] // their end
    public void DifferOnlyInHints_FlippedBits_AreIgnoredOnlyInHints(int at, byte bits, bool expected)
    {
        byte[] page = PageWith(Frozen, Frozen);
        page[at] ^= bits;

        Assert.Equal(expected, HeapPage.DifferOnlyInHints(PageWith(Frozen, Frozen), page));
    }

    // The last line pointer is unused.
    private static byte[] PageWith(params int[] rows)
    {
        byte[] page = new byte[8192];
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(12), (ushort)(28 + 4 * rows.Length));
        foreach ((int index, int flags) in rows.Index())
        {
            int offset = 8192 - 32 * (index + 1);
            BinaryPrimitives.WriteInt32LittleEndian(page.AsSpan(24 + 4 * index), offset | 1 << 15 | 32 << 17);
            BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(offset + 20), (ushort)flags);
        }
        return page;
    }
}
