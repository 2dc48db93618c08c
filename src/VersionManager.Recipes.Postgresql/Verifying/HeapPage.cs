using System.Buffers.Binary;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>A page of a table whose bytes alone say which rows a query sees. See bufpage.h and htup_details.h.</summary>
/// <param name="Rows">The number of those rows.</param>
/// <param name="HasToast">Whether one of them has a value in the TOAST table.</param>
internal readonly record struct HeapPage(int Rows, bool HasToast)
{
    private const int FlagsOffset = 10,
        LowerOffset = 12,
        PruneOffset = 20,
        HeaderSize = 24,
        PointerSize = 4,
        NormalPointer = 1,
        MaskOffset = 20,
        RowHeaderSize = 23;

    [Flags]
    private enum RowFlags : ushort
    {
        HasExternal = 0x0004,
        OnlyLocked = 0x0080,
        InsertCommitted = 0x0100,
        InsertAborted = 0x0200,
        DeleteCommitted = 0x0400,
        NotDeleted = 0x0800,
        Hints = InsertCommitted | InsertAborted | DeleteCommitted | NotDeleted,
    }

    /// <summary>Returns null if the page is malformed, or if a row has no hint of how its transactions have ended.</summary>
    public static HeapPage? Read(ReadOnlySpan<byte> page)
    {
        int end = page.Length < HeaderSize ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(page[LowerOffset..]);
        if (end < HeaderSize || end > page.Length)
            return null;
        (int rows, bool hasToast) = (0, false);
        for (int at = HeaderSize; at + PointerSize <= end; at += PointerSize)
        {
            int pointer = BinaryPrimitives.ReadInt32LittleEndian(page[at..]);
            (int offset, int state) = (pointer & 0x7FFF, (pointer >> 15) & 3);
            if (state != NormalPointer)
                continue;
            if (offset < end || offset + RowHeaderSize > page.Length)
                return null;
            var flags = (RowFlags)BinaryPrimitives.ReadUInt16LittleEndian(page[(offset + MaskOffset)..]);
            if (IsVisible(flags) is not bool isVisible)
                return null;
            rows += isVisible ? 1 : 0;
            hasToast |= isVisible && (flags & RowFlags.HasExternal) != 0;
        }
        return new(rows, hasToast);
    }

    /// <summary>Whether two pages have the same rows in the same places, and differ only in what reading them sets.</summary>
    public static bool DifferOnlyInHints(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        Span<byte> one = stackalloc byte[first.Length],
            other = stackalloc byte[second.Length];
        first.CopyTo(one);
        second.CopyTo(other);
        return TryClearHints(one) && TryClearHints(other) && one.SequenceEqual(other);
    }

    // With checksums, setting a hint also changes the page's WAL position and checksum.
    private static bool TryClearHints(Span<byte> page)
    {
        int end = page.Length < HeaderSize ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(page[LowerOffset..]);
        if (end < HeaderSize || end > page.Length)
            return false;
        page[..FlagsOffset].Clear();
        page[PruneOffset..HeaderSize].Clear();
        for (int at = HeaderSize; at + PointerSize <= end; at += PointerSize)
        {
            int pointer = BinaryPrimitives.ReadInt32LittleEndian(page[at..]);
            (int offset, int state) = (pointer & 0x7FFF, (pointer >> 15) & 3);
            if (state != NormalPointer)
                continue;
            if (offset < end || offset + RowHeaderSize > page.Length)
                return false;
            Span<byte> mask = page[(offset + MaskOffset)..];
            var flags = (RowFlags)BinaryPrimitives.ReadUInt16LittleEndian(mask);
            BinaryPrimitives.WriteUInt16LittleEndian(mask, (ushort)(flags & ~RowFlags.Hints));
        }
        return true;
    }

    // As HeapTupleSatisfiesMVCC decides without the commit log. A frozen row has both flags of the insert.
    private static bool? IsVisible(RowFlags flags)
    {
        if ((flags & RowFlags.InsertCommitted) == 0)
            return (flags & RowFlags.InsertAborted) != 0 ? false : null;
        if ((flags & (RowFlags.NotDeleted | RowFlags.OnlyLocked)) != 0)
            return true;
        return (flags & RowFlags.DeleteCommitted) != 0 ? false : null;
    }
}
