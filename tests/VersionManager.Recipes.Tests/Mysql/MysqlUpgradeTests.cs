using VersionManager.Recipes.Mysql.Handovers;

namespace VersionManager.Recipes.Tests;

public sealed class MysqlUpgradeTests
{
    private static readonly Version To = new(9, 0);

    private static readonly OptionAdapter Mysql = OptionAdapter.Between(
        "  --expire-logs-days=# \n  --master-info-repository=name \n  --skip-host-cache \n  --ssl  Enable\n  -P, --port=# \n",
        "  -P, --port=# \n"
    );

    [Theory]
    [InlineData("expire-logs-days = \"3\" # short\r\nport=1", "binlog_expire_logs_seconds = 259200\r\nport=1")]
    [InlineData("skip-host-cache", "host_cache_size = 0")]
    [InlineData("[mysqld]\n  master_info_repository=TABLE", "[mysqld]\nloose_master_info_repository=TABLE")]
    [InlineData("loose_master_info_repository=TABLE\n# ssl\nssl-ca=/a", "loose_master_info_repository=TABLE\n# ssl\nssl-ca=/a")]
    public void Adapt_RemovedOption_IsRenamedOrMadeOptional(string file, string expected) =>
        Assert.Equal(expected, Mysql.Adapt(file));

    [Theory]
    [InlineData("--skip-ssl", "ProtectiveSettingMissing")]
    [InlineData("--master-info-repository=TABLE", "")]
    public void Check_OptionForAccess_IsRefused(string option, string ids) => Assert.Equal(ids, Mysql.Check([option], To).Ids());

    [Fact]
    public void Adapt_OptionThatStopsDebian13sServer_IsMadeOptional() =>
        Assert.Equal("loose_old-alter-table\nport=1", OptionAdapter.OfSuite.Adapt("old-alter-table\nport=1"));

    [Fact]
    public void Check_BothRetentionOptions_IsRefused() =>
        Assert.Equal(
            "ProtectiveSettingMissing",
            Mysql.Check(["--binlog-expire-logs-seconds=9000000", "--expire_logs_days=1"], To).Ids()
        );

    [Fact]
    public void Between_NewServerPrintsNoHelp_RemovesNothing() =>
        Assert.False(OptionAdapter.Between("  --port=#", "").IsRemoved("port"));

    [Fact]
    public void Find_FileThatOthersCanWrite_DoesNotVouchForItsIncludes()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("options-");
        try
        {
            string file = $"{folder.FullName}/my.cnf";
            File.WriteAllText(file, $"!include /etc/passwd\r\n!includedir {folder.FullName}/\n");

            Assert.Equal([new(file, false), new("/etc/passwd", false)], OptionFiles.Find([$"--defaults-file={file}"], "mysqld"));
            Assert.Equal(
                [true, false],
                OptionFiles.Find([$"--defaults-file={file}"], $"mysqld --defaults-file={file}").Select(each => each.IsNamedByRoot)
            );
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("", "--port=1")]
    [InlineData("ArgumentMissing", "--expire_logs_days=3")]
    [InlineData("OptionsNotRead", "--port=1", "sync_binlog")]
    public void CheckStart_ArgumentAndUnreadOptions_Finds(string ids, string argument, params string[] unread) =>
        Assert.Equal(ids, Upgrade.CheckStart(unread, [argument], Mysql, To).Ids());
}
