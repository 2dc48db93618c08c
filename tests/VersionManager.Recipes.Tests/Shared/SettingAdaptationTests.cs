using VersionManager.Recipes.Etcd.Handovers;
using VersionManager.Recipes.Mysql.Handovers;
using VersionManager.Recipes.Redis.Handovers;
using EtcdUpgrade = VersionManager.Recipes.Etcd.Handovers.Upgrade;

namespace VersionManager.Recipes.Tests;

public sealed class SettingAdaptationTests
{
    private static readonly Version To = new(9, 0);

    private static readonly OptionAdapter Mysql = OptionAdapter.Between(
        "  --expire-logs-days=# \n  --master-info-repository=name \n  --skip-host-cache \n  --ssl  Enable\n  -P, --port=# \n",
        "  -P, --port=# \n"
    );

    private static readonly SettingAdapter Redis = new(new HashSet<string> { "extended", "primaryauth", "tls-new" });

    [Theory]
    [InlineData("expire-logs-days = \"3\" # short\r\nport=1", "binlog_expire_logs_seconds = 259200\r\nport=1")]
    [InlineData("skip-host-cache", "host_cache_size = 0")]
    [InlineData("[mysqld]\n  master_info_repository=TABLE", "[mysqld]\nloose_master_info_repository=TABLE")]
    [InlineData("loose_master_info_repository=TABLE\n# ssl\nssl-ca=/a", "loose_master_info_repository=TABLE\n# ssl\nssl-ca=/a")]
    public void AdaptMysql_RemovedOption_IsRenamedOrMadeOptional(string file, string expected) =>
        Assert.Equal(expected, Mysql.Adapt(file));

    [Theory]
    [InlineData("--skip-ssl", "ProtectiveSettingMissing")]
    [InlineData("--master-info-repository=TABLE", "")]
    public void CheckMysql_OptionForAccess_IsRefused(string option, string ids) =>
        Assert.Equal(ids, Mysql.Check([option], To).Ids());

    [Fact]
    public void BetweenMysql_NewServerPrintsNoHelp_RemovesNothing() =>
        Assert.False(OptionAdapter.Between("  --port=#", "").IsRemoved("port"));

    [Fact]
    public void FindMysql_FileThatOthersCanWrite_DoesNotVouchForItsIncludes()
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

    [Fact]
    public void AdaptRedis_RemovedDirective_IsRenamedOrBecomesAComment() =>
        Assert.Equal("port 1\r\n#  Extended yes\r\nmasterauth a", Redis.Adapt("port 1\r\n Extended yes\r\nprimaryauth a"));

    [Fact]
    public void RestoreRedis_AdaptedFile_KeepsOtherComments() =>
        Assert.Equal(
            "# extended no\nextended yes\n",
            SettingAdapter.Restore(Redis.Adapt("# extended no\nextended yes\n", "#9 "), "#9 ")
        );

    [Theory]
    [InlineData("tls-new yes", "ProtectiveSettingMissing")]
    [InlineData("primaryauth a\nextended yes", "")]
    public void CheckRedis_DirectiveForAccess_IsRefused(string config, string ids) =>
        Assert.Equal(ids, Redis.Check(HostConfig.Parse(config), To).Ids());

    [Theory]
    [InlineData("ETCD_LOGGER=zap", "", "")]
    [InlineData("ETCD_LOGGER=zap", "--logger=zap", "FlagMissing")]
    [InlineData("ETCD_TLS_MIN_VERSION=TLS1.3", "", "ProtectiveSettingMissing")]
    public void CheckEtcd_RemovedOption_IsRefusedAsFlagOrForAccess(string option, string argument, string ids) =>
        Assert.Equal(
            ids,
            EtcdUpgrade
                .CheckOptions(MemberOptions.Parse([option]), [argument], "  --logger ''\n  --tls-min-version ''", "", To)
                .Ids()
        );
}
