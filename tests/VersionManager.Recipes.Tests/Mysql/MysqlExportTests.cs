using VersionManager.Recipes.Mysql.Handovers;
using static VersionManager.Recipes.Tests.MysqlFixtures;

namespace VersionManager.Recipes.Tests;

public sealed class MysqlExportTests
{
    private static readonly NewService Service = new(
        "db-2.0",
        "/usr/sbin/mysqld",
        Recorded.Facts<ImportFacts>("Mysql/import.json").Server
    );

    [Theory]
    [InlineData(true, null, "/bin/mysqld", "")]
    [InlineData(false, null, "/bin/mysqld", "ExportNeedsSystemd")]
    [InlineData(true, null, null, "NoHostProgram")]
    [InlineData(true, "/opt", null, "NoHostProgram")]
    [InlineData(true, "/a b", "/a b/mysqld", "SpecialPath")]
    public void Host_NeedsSystemdAndTheProgram(bool hasSystemd, string? bin, string? program, string ids) =>
        Assert.Equal(ids, NewService.CheckHost(hasSystemd, bin, program, "/run/s").Ids());

    [Theory]
    [InlineData("Asia/Tokyo", true)]
    [InlineData("UTC LD_PRELOAD=/x", false)]
    public void Unit_GetsTheGuestsZone_AndNoOtherText(string zone, bool isKept) =>
        Assert.Equal(isKept, (Service with { Zone = zone }).DescribeUnit("db").Contains($"Environment=TZ={zone}"));

    [Fact]
    public void Check_ComparesTheHostWithTheGuest()
    {
        var facts = new ExportFacts(false, "8.4.2", "mysqld  Ver 8.4.2 for Linux", "UTC", "UTC", new("/a", "/", "/b", true));

        Assert.Equal("", Service.Check(facts).Ids());
        Assert.Equal("Occupied", Service.Check(facts with { IsNameTaken = true }).Ids());
        Assert.Equal("HostVersionDiffers", Service.Check(facts with { HostBanner = "mysqld  Ver 8.4.20 for Linux" }).Ids());
        Assert.Equal("TimeZoneChanges", Service.Check(facts with { HostTimeZone = "CET" }).Ids());
        Assert.Equal("", Service.Check(facts with { TimeZone = "CEST", HostTimeZone = "CET CET CEST" }).Ids());
        Assert.Equal("UnreachableData", Service.Check(facts with { Folder = facts.Folder with { IsReachable = false } }).Ids());
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u00EF\u00BB\u00BF")]
    public void Options_KeepTheReleasesBytes(string mark) =>
        Assert.Contains(
            "OFF\n# \u00E9\r\n[client]\n[mysqld]\n# \u00C3\u00A9\ndatadir = /var/lib/mysql\n",
            Service.DescribeOptions(mark + "# \u00E9\r\n[client]", "# \u00E9")
        );

    [Theory]
    [InlineData("/run/mysqld/s", "mysqld")]
    [InlineData("/run/lock/s", "")]
    [InlineData("/run/mysql.sock", "")]
    [InlineData("/tmp/mysql/s", "")]
    public void Unit_OwnsOnlyARuntimeFolderOfMysql(string socket, string folder) =>
        Assert.Contains(
            $"RuntimeDirectory={folder}",
            (Service with { Server = Service.Server with { Socket = socket } }).DescribeUnit("db")
        );

    [Theory]
    [InlineData("a_1.b", null, false, true)]
    [InlineData("a", null, true, false)]
    [InlineData("a", true, false, false)]
    [InlineData("a", false, true, true)]
    [InlineData("a; DO 1", null, false, false)]
    public void Restart_SavesWhatItWouldReset(string name, bool? isSaved, bool isConfigured, bool saves) =>
        Assert.Equal(saves, new RestartFacts([new(name, isSaved, isConfigured)], null).Check().Any());

    [Theory]
    [InlineData(5, "")]
    [InlineData(6, "SlowReconnect")]
    public void Restart_WarnsOfASlowReplica(long retry, string ids) =>
        Assert.Equal(ids, new RestartFacts([], retry).Check().Ids());

    [Theory]
    [InlineData("{}", "{}", "read_only=OFF super_read_only=OFF event_scheduler=ON")]
    [InlineData("""{"time_zone":"\u002B01:00"}""", """{"read_only":"","event_scheduler":"OFF"}""", "time_zone=+01:00")]
    [InlineData("", "", null)]
    [InlineData("[1]", "", null)]
    public void Guest_StartsWithTheRecordedValues(string started, string stated, string? values) =>
        Assert.Equal(values is null ? null : Words(values), GuestFiles.ParseConfigured(started, stated)?.ToArray());

    [Fact]
    public void RecipeFiles_IncludeTheLedger_ButNotReplacedData()
    {
        Assert.Contains("verified", HostServer.RecipeFiles);
        Assert.DoesNotContain("replaced", HostServer.RecipeFiles);
    }
}
