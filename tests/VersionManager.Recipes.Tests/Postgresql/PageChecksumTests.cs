using System.Buffers.Binary;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Tests;

public sealed class PageChecksumTests
{
    // The valid ones are from PostgreSQL's pg_checksum_page.
    [Theory]
    [InlineData(0, 7648, true)]
    [InlineData(131073, 7645, true)]
    [InlineData(131073, 7648, false)]
    public void IsValid_Page_NeedsTheChecksumOfItsBlock(long block, ushort checksum, bool expected)
    {
        byte[] page = [.. Enumerable.Range(0, 8192).Select(index => (byte)(index % 251))];
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(8), checksum);

        Assert.Equal(expected, PageChecksum.IsValid(page, block));
    }

    [Fact]
    public void IsValid_UnwrittenPage_IsTrue() => Assert.True(PageChecksum.IsValid(new byte[8192], 5));
}
