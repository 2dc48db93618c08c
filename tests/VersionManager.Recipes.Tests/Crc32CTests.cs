using System.Numerics;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Tests;

public sealed class Crc32CTests
{
    [Fact]
    public void Append_CheckValueOfTheStandard_Matches() =>
        Assert.Equal(0xE3069283, ~Crc32C.Append(uint.MaxValue, "123456789"u8));

    [Fact]
    public void Append_AnyLength_EqualsTheBytewiseSum()
    {
        byte[] bytes = new byte[300];
        new Random(1).NextBytes(bytes);
        for (int length = 0; length <= bytes.Length; length++)
            Assert.Equal(bytes.Take(length).Aggregate(7u, BitOperations.Crc32C), Crc32C.Append(7, bytes.AsSpan(0, length)));
    }
}
