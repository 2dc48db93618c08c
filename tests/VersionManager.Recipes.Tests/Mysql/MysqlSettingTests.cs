using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Handovers;
using VersionManager.Recipes.Mysql.Instance;
using static VersionManager.Recipes.Tests.MysqlFixtures;

namespace VersionManager.Recipes.Tests;

public sealed class MysqlSettingTests
{
    // The source has a persisted wait_timeout, and 8.4 lacks expire_logs_days.
    private static readonly SettingFacts Upgrade = Recorded.Facts<SettingFacts>("Mysql/settings.json");

    [Theory]
    [InlineData("", "", true, "", "")]
    [InlineData("max_connections=9", "", true, "max_connections", "")]
    [InlineData("max_connections=9", "max_connections=8", true, "", "SettingChanges")]
    [InlineData("max_connections=9", "max_connections=8", false, "max_connections", "")]
    [InlineData("", "sort_buffer_size=8", true, "", "SettingChanges")]
    [InlineData("", "wait_timeout=8", true, "", "PersistedOverride")]
    [InlineData("expire_logs_days=9", "", true, "", "SettingDropped")]
    [InlineData("validate_password.length=9 audit_log_policy=ALL", "", true, "", "")]
    [InlineData("read_only=OFF", "read_only=ON", true, "", "RoleOptionDiffers")]
    public void Variables_AreCarriedOrNamed(string setGlobal, string release, bool isForward, string carried, string ids)
    {
        (Variables source, Variables target, _) = Upgrade;
        var facts = new SettingFacts(
            source with
            {
                Now = Set(source.Now, setGlobal),
            },
            Start(target, release) with
            {
                Stated = Set(target.Stated, release),
            },
            isForward
        );

        Assert.Equal(["wait_timeout", .. Words(carried)], facts.Carried());
        Assert.Equal(ids, facts.Check(["AUDIT_LOG"]).Ids());
    }

    [Theory]
    [InlineData("bind_address=127.0.0.1", "bind_address=*", false, true, "AccessWidens")]
    [InlineData("bind_address=127.0.0.1", "bind_address=*", true, true, "SettingChanges")]
    [InlineData("bind_address=127.0.0.1", "bind_address=*", false, false, "SettingChanges")]
    [InlineData("bind_address=0.0.0.0", "bind_address=*", false, true, "SettingChanges")]
    [InlineData("require_secure_transport=ON", "require_secure_transport=OFF", false, true, "AccessWidens")]
    [InlineData("local_infile=OFF", "local_infile=ON", false, true, "AccessWidens")]
    [InlineData("secure_file_priv=/files", "secure_file_priv=", false, true, "AccessWidens")]
    [InlineData("tls_version=TLSv1.3", "tls_version=TLSv1.2", false, true, "AccessWidens")]
    [InlineData("sql_mode=ANSI", "sql_mode=", false, true, "ResultsChange")]
    [InlineData("sql_mode=ANSI", "sql_mode=", true, true, "SettingChanges")]
    [InlineData("sql_mode=ANSI", "sql_mode=", false, false, "SettingChanges")]
    [InlineData("event_scheduler=ON", "event_scheduler=OFF", false, true, "ResultsChange")]
    [InlineData("sync_binlog=1", "sync_binlog=0", false, true, "DurabilityDrops")]
    [InlineData("sync_binlog=0", "sync_binlog=1", false, true, "SettingChanges")]
    [InlineData("binlog_expire_logs_seconds=90", "binlog_expire_logs_seconds=30", false, true, "DurabilityDrops")]
    [InlineData("binlog_expire_logs_seconds=90", "binlog_expire_logs_seconds=0", false, true, "SettingChanges")]
    public void Restriction_ThatAReleaseLoses_IsRefused(string before, string after, bool isStated, bool isForward, string ids)
    {
        Variables source = Start(Upgrade.Source, before) with { Stated = Set(Upgrade.Source.Stated, before) };
        Variables target = Start(Upgrade.Target, after) with { Stated = Set(Upgrade.Target.Stated, isStated ? after : "") };

        Assert.Equal(ids, new SettingFacts(source, target, isForward).Check([]).Ids());
    }

    [Theory]
    [InlineData("no", "UnloggedProgram LogTableNotCopied")]
    [InlineData("yes", "LogTableNotCopied")]
    public void UnloggedPrograms_AreIgnoredOnRequest(string ignores, string ids)
    {
        var hook = new Hook(new Dictionary<string, string> { ["MYSQL_IGNORE_UNLOGGED"] = ignores }, TextWriter.Null);

        Assert.Equal(ids, UnloggedWrites.Check(hook, _ => ["found"]).Ids());
    }

    [Fact]
    public void GtidsNotAdopted_DoesNotStopTheReplica()
    {
        var output = new StringWriter();

        new Hook(new Dictionary<string, string>(), output).Report([GtidAdoption.GtidsNotAdopted.Of("It failed.")]);

        Assert.StartsWith("warning: This replica has not changed", $"{output}");
    }

    [Fact]
    public void TimeZone_WhoseOptionTheReleaseLacks_ChangesResults()
    {
        Variables source = Start(Upgrade.Source, "time_zone=+09:00") with
        {
            Stated = Set(Upgrade.Source.Stated, "default_time_zone=+09:00"),
        };

        Assert.Equal("ResultsChange", new SettingFacts(source, Start(Upgrade.Target, "time_zone=SYSTEM"), true).Check([]).Ids());
    }

    [Theory]
    [InlineData("/var/log/mysql/bin", "/var/lib/mysql/bin", "LogFolderLost")]
    [InlineData("/var/log/mysql/bin", "/var/log/mysql/bin", "")]
    [InlineData("/var/lib/mysql/.vmproxy/data-1.0/bin", "/var/lib/mysql/bin", "")]
    public void BinaryLog_ThatLeavesItsFolder_IsAHarm(string before, string after, string ids)
    {
        Variables source = Start(Upgrade.Source, $"datadir=/var/lib/mysql/.vmproxy/data-1.0/ log_bin_basename={before}");
        Variables target = Start(Upgrade.Target, $"datadir=/var/lib/mysql/ log_bin_basename={after}");

        Assert.Equal(ids, new SettingFacts(source, target, true).Check([]).Ids());
    }

    [Theory]
    [InlineData(1, " from '151' to '9'")]
    [InlineData(80, "")]
    public void Defaults_ShowShortValues(int digits, string change)
    {
        SettingFacts facts = Upgrade with { Target = Start(Upgrade.Target, "max_connections=" + new string('9', digits)) };

        Assert.Equal($"Defaults change: max_connections{change}. [DefaultsChange]", $"{facts.Check([]).Single()}");
    }

    [Theory]
    [InlineData("--log-bin=binlog", "")]
    [InlineData("--loose-log-bin=/x/y", "OptionNamesFolder")]
    [InlineData("--init-file=x", "InitFile")]
    public void Start_RefusesOptions(string option, string ids) =>
        Assert.Equal(ids, Configuration.Check(Configuration.Parse([option])).Ids());

    [Theory]
    [InlineData("--log-bin=/logs/bin.log", "/data:/logs", "bin.log", "/logs/bin.log", "")]
    [InlineData("--log-bin=/logs/bin.log", "/data", "bin.log", "", "LogsMoveToData")]
    [InlineData("--log-bin=/logs/bin --general-log-file=/logs/all", "/data", "bin all", "", "LogsMoveToData")]
    [InlineData("--log-bin=/logs/bin --general-log-file=/logs/all", "/data:/logs", "bin", "/logs/bin", "")]
    [InlineData("--relay-log=/data/relay", "/data:/logs", "relay", "", "")]
    [InlineData("--log-bin=bin", "/data:/logs", "", "", "")]
    public void Start_KeepsLogsOnlyInStateFolders(string option, string state, string plain, string kept, string ids)
    {
        var logs = new LogFiles(Configuration.Parse(option.Split(' ')), state.Split(':'));

        Assert.Equal(plain, string.Join(' ', logs.Plain.Select(log => log.Value)));
        Assert.Equal(kept, string.Concat(logs.Kept.Select(log => log.Path)));
        Assert.Equal(ids, logs.Check().Ids());
    }

    [Theory]
    [InlineData("8.0.30-0ubuntu0.22.04.1", "")]
    [InlineData("8.4.2", "")]
    [InlineData("8.0.29", "UnsupportedVersion")]
    [InlineData("8.3.0", "UnsupportedVersion")]
    [InlineData("9.4.0", "UnsupportedVersion")]
    [InlineData("unknown", "UnsupportedVersion")]
    [InlineData("10.11.6-MariaDB-0+deb12u1", "")]
    [InlineData("11.8.3-MariaDB-0+deb13u1 from Debian", "")]
    [InlineData("10.5.29-MariaDB-0+deb11u1", "UnsupportedVersion")]
    public void Start_NeedsASupportedVersion(string version, string ids) =>
        Assert.Equal(ids, StartRules.CheckVersion($"/usr/sbin/mysqld  Ver {version} for Linux on x86_64").Ids());

    [Theory]
    [InlineData("tcp/80 tcp/3306", "")]
    [InlineData("tcp/33060", "UnmanagedPort")]
    public void Start_NeedsItsPort(string ports, string ids) => Assert.Equal(ids, StartRules.CheckPort("3306", ports).Ids());

    [Theory]
    [InlineData("", true, true, "")]
    [InlineData("", false, false, "")]
    [InlineData("", true, false, "NoRootPassword")]
    [InlineData("ibdata1", true, true, "ForeignData")]
    public void Start_CreatesDataOnlyInAnEmptyFolder(string files, bool isFirst, bool hasPassword, string ids) =>
        Assert.Equal(ids, StartRules.CheckNew("/data", Words(files), isFirst, hasPassword).Ids());

    [Fact]
    public void DataReplaced_NamesTheFolder()
    {
        Assert.Contains("1.0 is in /old.", InstanceManager.DataReplaced.Of("1.0", "/old").Message);
    }

    private static Variables Start(Variables server, string values) =>
        server with
        {
            Now = Set(server.Now, values),
            Started = Set(server.Started, values),
        };
}
