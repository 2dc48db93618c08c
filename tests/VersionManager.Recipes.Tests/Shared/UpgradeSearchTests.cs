using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests;

public sealed class UpgradeSearchTests
{
    [Theory]
    [InlineData("NoServerFound")]
    [InlineData("", "5432")]
    [InlineData("SeveralServers", "5433", "5432")]
    public void CheckOnly_Ports_NeedsExactlyOne(string ids, params string[] ports) =>
        Assert.Equal(ids, ServerSearch.CheckOnly("postgres", ports).Ids());

    [Theory]
    [InlineData("/var/lib/postgresql/15/main", "/", "/", "/var/lib")]
    [InlineData("/var/lib/postgresql/15/main", "/var/lib/postgresql", "/", "/var/lib/postgresql")]
    [InlineData("/mnt/db/data", "/mnt/db", "/", "/mnt/db")]
    [InlineData("/mnt/db", "/mnt/db", "/", "/var/lib")]
    [InlineData("/srv/db", "/", "/var", "/srv")]
    public void Choose_Data_CopiesBesideIt(string data, string mount, string usualMount, string expected) =>
        Assert.Equal(expected, CopyDisk.Choose(data, mount, usualMount));

    [Theory]
    [InlineData("/", 1200, "")]
    [InlineData("/", 1150, "NoSpaceBesideData")]
    [InlineData("/mnt/db", 1200, "DataIsMountPoint")]
    public void Check_ThousandMegabytes_Finds(string dataMount, long freeMegabytes, string ids) =>
        Assert.Equal(ids, new CopyDisk("/var/lib", "/", dataMount, freeMegabytes << 20).Check(1000L << 20).Ids());

    [Theory]
    [InlineData(0, "755", true)]
    [InlineData(0, "1775", true)]
    [InlineData(0, "775", false)]
    [InlineData(101, "1755", false)]
    public void Protects_OwnerAndMode_KeepOthersFromRenaming(uint owner, string mode, bool expected) =>
        Assert.Equal(expected, CopyDisk.Protects(owner, (UnixFileMode)Convert.ToInt32(mode, 8)));

    [Fact]
    public void Check_UnprotectedFolder_IsRefused() =>
        Assert.Equal("DiskNotRoots", (new CopyDisk("/db", "/db", "/db", 1L << 30) { Unprotected = "/db" }).Check(0).Ids());
}
