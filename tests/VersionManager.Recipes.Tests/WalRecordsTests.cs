using System.Buffers.Binary;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Tests;

// PostgresqlPlantingTests covers the WAL of real servers.
public sealed class WalRecordsTests
{
    private const byte Heap = 10,
        Btree = 11;
    private static readonly WalFormat Format = new(15, PageSize: 256, SegmentSize: 1024);

    [Fact]
    public void Read_CutAnywhere_ContinuesWithTheNextRecord()
    {
        byte[] wal = Lay([
            .. Enumerable.Range(1, 30).Select(n => Record((uint)n, Heap, [.. Block(n, payload: n * 13), .. new byte[n * 13]])),
        ]);
        for (int cut = 0; cut <= wal.Length; cut++)
        {
            List<BlockWrite> writes = [];
            long next = WalRecords.Read(wal.AsSpan(0, cut), 0, Format, writes.Add);

            Assert.Equal(wal.Length, WalRecords.Read(wal.AsSpan((int)next), next, Format, writes.Add));
            Assert.Equal(Enumerable.Range(1, 30).Select(n => new BlockWrite((uint)n, 5, 16400, (uint)n)), writes);
        }
    }

    [Fact]
    public void Read_IndexesVacuumAndOtherForks_AreLeftOut()
    {
        List<BlockWrite> writes = [];
        byte[] wal = Lay(
            Record(7, Btree, Block(1)),
            Record(0, Heap, Block(2)),
            Record(7, Heap, [.. Block(3, flags: 2), .. Block(4)])
        );

        WalRecords.Read(wal, 0, Format, writes.Add);

        Assert.Equal([new(7, 5, 16400, 4)], writes);
    }

    [Fact]
    public void Read_SegmentSwitch_SkipsToTheNextSegment() =>
        Assert.Equal(1024, WalRecords.Read(Lay(Record(0, 0, [], type: 0x40)), 0, Format, _ => { }));

    [Theory]
    [InlineData(14, 0x03, 2)]
    [InlineData(14, 0x05, 0)]
    [InlineData(15, 0x03, 0)]
    [InlineData(15, 0x09, 2)]
    public void ReadBlocks_Image_HasAHoleLengthIfItIsCompressed(int major, byte info, int holeBytes)
    {
        List<BlockWrite> writes = [];
        byte[] first = Block(1, flags: 0x10);
        byte[] sameFile = [1, 0x80, 0, 0, 9, 0, 0, 0];

        WalRecords.ReadBlocks(
            [.. first[..4], 3, 0, 0, 0, info, .. new byte[holeBytes], .. first[4..], .. sameFile, 0, 0, 0],
            7,
            major,
            writes.Add
        );

        Assert.Equal([new(7, 5, 16400, 1), new(7, 5, 16400, 9)], writes);
    }

    [Fact]
    public void Read_DamagedRecord_Throws()
    {
        byte[] wal = Lay(Record(7, Heap, Block(1)));
        wal[70] ^= 1;

        Assert.Throws<FormatException>(() => WalRecords.Read(wal, 0, Format, _ => { }));
        Assert.Throws<FormatException>(() => WalRecords.Read(new byte[100], 0, Format, _ => { }));
    }

    private static byte[] Block(int number, byte flags = 0, int payload = 0) =>
        [
            0,
            flags,
            .. BitConverter.GetBytes((ushort)payload),
            .. new[] { 1663, 5, 16400, number }.SelectMany(BitConverter.GetBytes),
        ];

    private static byte[] Record(uint transaction, byte manager, byte[] body, byte type = 0)
    {
        byte[] record =
        [
            .. BitConverter.GetBytes(24 + body.Length),
            .. BitConverter.GetBytes(transaction),
            .. new byte[16],
            .. body,
        ];
        (record[16], record[17]) = (type, manager);
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(20), WalRecords.Crc(record));
        return record;
    }

    // Adds the padding and the pages' headers.
    private static byte[] Lay(params byte[][] records)
    {
        List<byte> wal = [];
        foreach (byte next in records.SelectMany(record => record.Concat(new byte[-record.Length & 7])))
        {
            if (wal.Count % Format.PageSize == 0)
                wal.AddRange(Enumerable.Repeat((byte)0xEE, wal.Count % Format.SegmentSize == 0 ? 40 : 24));
            wal.Add(next);
        }
        return [.. wal];
    }
}
