using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Handovers;

namespace VersionManager.Recipes.Tests;

public sealed class UpgradeSearchTests
{
    [Theory]
    [InlineData("NoServerFound")]
    [InlineData("", "5432")]
    [InlineData("SeveralServers", "5433", "5432")]
    public void CheckOnly_Ports_NeedsExactlyOne(string ids, params string[] ports) =>
        Assert.Equal(ids, UpgradeSearch.CheckOnly(ports).Ids());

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

    [Theory]
    [InlineData(false, "LogFileStops OtherDisk")]
    [InlineData(true, "OtherDisk")]
    public void ListResolved_OfImport_LeavesThoseThatApply(bool staysManaged, string expected)
    {
        string[] ofImport = ["LogFileStops", "Syslog", "OtherDisk"];

        Assert.Equal(expected, string.Join(' ', ofImport.Intersect(UpgradeDraft.ListResolved(staysManaged, []))));
    }

    [Theory]
    [InlineData(0, "/d/redis", "/d/redis.old", "/d/redis2.7.0.15")]
    [InlineData(1, "/d/redis.7.0.15")]
    [InlineData(3, "/d/redis.7.0.15", "/d/redis.9.0.1.2")]
    public void NextRevision_EarlierOldData_IsAboveAll(int expected, params string[] neighbours) =>
        Assert.Equal(expected, UpgradeDraft.NextRevision("/d/redis", neighbours));

    [Theory]
    [InlineData("8", true)]
    [InlineData("8.4.3", true)]
    [InlineData("8.", false)]
    [InlineData("8.40", false)]
    public void Matches_Text_MustBeWholeParts(string to, bool expected) =>
        Assert.Equal(expected, ProgramSearch.Matches(to, new(8, 4, 3)));

    [Theory]
    [InlineData("/missing", "NoSuchPrograms")]
    [InlineData("3", "NoSuchPrograms")]
    [InlineData("2", "SeveralPrograms")]
    public void Find_NoneOrSeveral_IsRefused(string to, string id)
    {
        var search = new ProgramSearch(["true", "nologin"], _ => new(2, 0)) { Usual = _ => ["/usr/bin", "/usr/sbin"] };
        var hook = new Hook(new Dictionary<string, string> { ["VM_TO"] = to }, TextWriter.Null);

        Assert.Contains($"[{id}]", Assert.Throws<HookException>(() => search.Find(hook, new("/running", new(1, 0)))).Message);
    }

    [Fact]
    public void Find_FolderWithTheRunningAndAnotherProgram_KeepsTheRunningOne()
    {
        var running = new ServerProgram("/usr/bin/false", new(1, 0));
        var hook = new Hook(new Dictionary<string, string> { ["VM_TO"] = "/usr" }, TextWriter.Null);

        Assert.Equal(running, new ProgramSearch(["true", "false"], _ => new(2, 0)).Find(hook, running));
    }

    [Fact]
    public void Find_VersionInAFolderOfOthers_IsNotRun()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("programs-");
        try
        {
            File.Copy("/usr/bin/true", $"{folder.FullName}/db");
            var search = new ProgramSearch(["db"], _ => throw new InvalidOperationException("It has run."))
            {
                Usual = _ => [folder.FullName],
            };
            var hook = new Hook(new Dictionary<string, string> { ["VM_TO"] = "2" }, TextWriter.Null);

            Assert.Throws<HookException>(() => search.Find(hook, new("/running", new(1, 0))));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void CheckFiles_FileInTheDataFolder_IsRefused()
    {
        var hook = new Hook(new Dictionary<string, string>(), TextWriter.Null);
        var draft = new UpgradeDraft(hook, new(new(7, 0), new(8, 0), "/a", "/b", 1, null, ""), "/data");

        draft.CheckFiles([null, "/data.conf", "/data/users.acl"]);

        Assert.Contains("/data/users.acl", Assert.Single(draft.Findings).Message);
    }

    [Fact]
    public void DescribeEnd_SameVersionFromAnotherFolder_IsRefused()
    {
        var hook = new Hook(new Dictionary<string, string>(), TextWriter.Null);
        var draft = new UpgradeDraft(hook, new(new(7, 0), new(7, 0), "/a", "/b", 1, null, ""), "/data");

        draft.DescribeEnd(keepsUnit: false);

        Assert.Equal("SameVersion", draft.Findings.Ids());
    }

    [Fact]
    public void Observe_HostWithoutTheNodesFolder_TakesItsParentsDisk() =>
        Assert.Equal("/proc", DataDisk.Observe("/", "/proc/vmproxy").NodeMount);

    [Fact]
    public void Check_UnprotectedFolder_IsRefused() =>
        Assert.Equal("DiskNotRoots", (new CopyDisk("/db", "/db", "/db", 1L << 30) { Unprotected = "/db" }).Check(0).Ids());

    [Theory]
    [InlineData("/bin/sh", "")]
    [InlineData("/bin/cat", "UnitStartsOtherProgram")]
    public void CheckProgram_NextStart_MustRunTheSameFile(string next, string ids) =>
        Assert.Equal(ids, UpgradeDraft.CheckProgram("db.service", next, HostFiles.RealPath("/bin/sh")).Ids());

    [Theory]
    [InlineData("/data/tls/key.pem", "FileBesideData")]
    [InlineData("/data2/key.pem", "")]
    public void CheckFiles_File_MustBeOutsideTheData(string file, string ids)
    {
        var hook = new Hook(new Dictionary<string, string>(), TextWriter.Null);
        var draft = new UpgradeDraft(hook, new(new(7, 0), new(8, 0), "/old", "/new", 1, null, ""), "/data");

        draft.CheckFiles([null, file]);

        Assert.Equal(ids, draft.Findings.Ids());
    }

    [Theory]
    [InlineData("tls-new yes", "ProtectiveSettingMissing")]
    [InlineData("primaryauth a\nextended yes", "")]
    public void Check_RemovedSetting_IsRefusedIfItAffectsAccess(string config, string ids) =>
        Assert.Equal(
            ids,
            new SettingAdapter(new HashSet<string> { "extended", "primaryauth", "tls-new" })
                .Check(HostConfig.Parse(config), new(9, 0))
                .Ids()
        );
}
