using VersionManager.Recipes.Cutovers;

namespace VersionManager.Recipes.Tests;

public sealed class FollowerSpaceTests
{
    [Theory]
    [InlineData(200, 480, false, false)]
    [InlineData(150, 480, true, false)]
    [InlineData(90, 480, true, true)]
    [InlineData(5_000, 1_000_000, false, false)]
    [InlineData(4_000, 1_000_000, true, false)]
    [InlineData(1_000, 1_000_000, true, true)]
    public void Space_AsTheDiskFills_WarnsBeforeItEndsReplication(long freeMegabytes, long totalMegabytes, bool warns, bool ends)
    {
        var space = new FollowerSpace(freeMegabytes << 20, totalMegabytes << 20);
        Assert.Equal((warns, ends), (space.Warning("db", "1.0") is not null, space.EndReason is not null));
    }

    [Theory]
    [InlineData(new long[0], true)]
    [InlineData(new long[] { 91 }, true)]
    [InlineData(new long[] { 5_000, 90 }, true)]
    [InlineData(new long[] { 5_000 }, false)]
    public void IfShared_FollowerHasItsOwnDisk_GoesOn(long[] freeForFollower, bool ends)
    {
        FollowerSpace space = new FollowerSpace(90 << 20, 480 << 20).IfShared([.. freeForFollower.Select(free => free << 20)]);
        Assert.Equal((ends, ends), (space.Warning("db", "1.0") is not null, space.IsExhausted));
    }
}
