using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using static VersionManager.Recipes.Tests.MysqlFixtures;

namespace VersionManager.Recipes.Tests;

public sealed class MysqlMariaDbTests
{
    [Theory]
    [InlineData("--wsrep-on", "Galera")]
    [InlineData("--wsrep_on=ON", "Galera")]
    [InlineData("--wsrep_on=off", "")]
    [InlineData("--aria-log-dir-path=/logs", "OptionNamesFolder")]
    public void Start_ChecksOptions(string option, string ids) =>
        Assert.Equal(ids, Configuration.Check(Configuration.Parse([option])).Ids());

    [Theory]
    [InlineData("10.11", "11.8", "BackupNeedsNewProgram")]
    [InlineData("11.8", "11.8", "")]
    [InlineData("11.8", "10.11", "")]
    public void Check_NamesABackupCommandForANewSeries(string from, string to, string ids) =>
        Assert.Equal(ids, new BackupFacts(new(from), new(to), "db 2.0", "backup", "/s", "mysql").Check().Ids());

    [Theory]
    [InlineData("10.11.19", "11.8.9", true, "BackupJobBreaks")]
    [InlineData("10.11.19", "11.8.9", false, "")]
    [InlineData("10.11.14", "10.11.19", true, "")]
    [InlineData("11.8.9", "10.11.19", true, "")]
    public void BackupJob_StopsOnlyAnUpgradeToANewSeries(string from, string to, bool hasJob, string ids) =>
        Assert.Equal(ids, BackupFacts.CheckJob(new(from), new(to), hasJob).Ids());

    [Theory]
    [InlineData("10.11", "11.8", "NewerData")]
    [InlineData("11.8", "10.11", "")]
    [InlineData("11.8", "11.8", "")]
    public void Start_RefusesNewerData(string server, string data, string ids) =>
        Assert.Equal(ids, MariaDbStart.CheckData(Version.Parse(server), Version.Parse(data)).Ids());

    [Theory]
    [InlineData("", "log_bin=binlog log_bin_trust_function_creators=ON sync_binlog=1 binlog_expire_logs_seconds=864000")]
    [InlineData("sync_binlog=0 expire_logs_days=3", "log_bin=binlog log_bin_trust_function_creators=ON sync_binlog=1")]
    [InlineData("log_bin=own", "log_bin=own")]
    public void Forced_KeepsDurabilityAndRights_WhenItTurnsTheLogOn(string stated, string options) =>
        Assert.Equal(Words(options), MariaDbStart.Forced(Set([], stated)).Skip(3));

    [Theory]
    [InlineData(null, null, "7")]
    [InlineData(null, "7", "1073741831")]
    [InlineData(null, "1073741831", "7")]
    [InlineData("1073741831", null, "1073741831")]
    [InlineData("5", "7", "1073741831")]
    public void ServerId_DiffersFromThePredecessors_AndStays(string? own, string? predecessors, string id) =>
        Assert.Equal(id, MariaDbStart.ServerId("7", own, predecessors));

    [Theory]
    [InlineData(",", "")]
    [InlineData("0-2-9,5-1-3,0-1-10,", "0-1-10,5-1-3")]
    public void Latest_TakesTheHighestOfEachDomain(string list, string position) => Assert.Equal(position, Gtids.Latest(list));

    [Theory]
    [InlineData("0-1-5", "0-1-5,0-2-9", "")]
    [InlineData("0-1-6", "0-1-5,0-2-9", "0-1-6")]
    [InlineData("0-2-7,1-2-1", "0-2-9,", "1-2-1")]
    public void Except_NoticesAForkedHistory(string position, string state, string lacking) =>
        Assert.Equal(lacking, Gtids.Except(position, state));

    [Theory]
    [InlineData("0-2-9", "0-1-5", false)]
    [InlineData("0-2-9", "0-1-10", true)]
    [InlineData("0-2-9", "3-1-1", true)]
    public void IsBehind_ComparesEachDomain(string position, string other, bool isBehind) =>
        Assert.Equal(isBehind, Gtids.IsBehind(position, other));

    [Fact]
    public void Backup_ThatFails_NamesTheCause_AndNotTheNewerPlugins() =>
        Assert.Equal(
            "Can't open dir ./a xb_load_tablespaces() failed",
            Backup.Explain([
                "[ERROR] Couldn't load plugin 'provider_lz4' from 'provider_lz4.so'.",
                "Can't open dir ./a",
                "xb_load_tablespaces() failed",
            ])
        );

    [Theory]
    [InlineData("", null)]
    [InlineData("Connection_name=vmproxy", null)]
    [InlineData("Connection_name=east", "NamedChannel")]
    [InlineData("Using_Gtid=No", "ChannelOptions")]
    [InlineData("SQL_Delay=60", "ChannelOptions")]
    [InlineData("Replicate_Do_Domain_Ids=1", "ReplicationFilter")]
    public void Channel_MustBePlain(string change, string? id) =>
        Assert.Equal(id, ServerFacts.Judge(Set([], $"Connection_name= Using_Gtid=Slave_Pos SQL_Delay=0 {change}"))?.Id);

    [Theory]
    [InlineData("OtherEngine", "MYSQL_CONVERT_ENGINES")]
    [InlineData("EnginesConverted", "7 s at most: app.t.")]
    public void Engines_AreRefusedOrConverted(string id, string text) =>
        Assert.Contains(text, new ServerFacts("1.0", [], [], [], Found(id), 7).Check().Single().Message);

    [Theory]
    [InlineData("10.11.19", "11.8.9", true, "CollationsChange")]
    [InlineData("10.11.19", "10.11.19", false, "")]
    public void Upgrade_WarnsOfWhatCannotReplicateBack(string from, string to, bool maps, string ids)
    {
        var facts = Recorded.Facts<VersionFacts>("Mysql/versions.json") with
        {
            Source = Version.Parse(from),
            Target = Version.Parse(to),
            Found = Found("FloatAutoIncrement PartitionByPrefix"),
            MapsCollations = maps,
        };
        Assert.Equal(ids, facts.Check().Ids());
    }

    [Fact]
    public void Replica_MustHaveNoTransactionsOfItsOwn() =>
        Assert.Equal(
            "ErrantTransaction",
            new RoleFacts(["a", "b"], [], new("a", ["a"], null, "r", false, "0-2-7")).Check().Ids()
        );

    [Fact]
    public void Copy_NamesItsLocks_AndKeepsTheirLimit()
    {
        var copy = new CopyFacts("2.0", null, new("No copy.", null, 1, 1 << 30) { Lock = (["app.t"], 7) });
        var hook = new Hook(Set([], "MYSQL_LOCK_SECONDS=0"), TextWriter.Null);

        Assert.Equal("CopyLocksTables", copy.Check().Ids());
        Assert.EndsWith("7 s at most.", copy.Describe()[2].Message);
        new LockLimit(hook).Check(isBlocking: false);
        Assert.EndsWith("[LockTooLong]", Assert.Throws<HookException>(() => new LockLimit(hook).Check()).Message);
    }

    [Fact]
    public void Copy_IsLogical_IfAFlushCouldCrashTheSource() =>
        Assert.Contains(
            "app.t",
            CloneFacts.FindObstacle("auto", true, () => new(false, true, true, true, true, Fragile: "app.t"))
        );

    [Theory]
    [InlineData("10.11.19-MariaDB", "8.4.2", "MariaDb")]
    [InlineData("8.0.33", "11.8.9-MariaDB", "MariaDb")]
    [InlineData("10.11.19-MariaDB", "11.8.9-MariaDB", "")]
    public void Switch_StaysWithOneKindOfServer(string source, string target, string ids) =>
        Assert.Equal(ids, StartRules.CheckKinds(Dialect.OfVersion(source), Dialect.OfVersion(target)).Ids());
}
