using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests;

public sealed class SharedFileTests
{
    private static readonly HostPlan Plan = new(
        State: ["/srv/home", "/srv/db/data"],
        Folders: [new(FolderKind.State, "/srv/db/data"), new(FolderKind.Socket, "/srv/run/s"), new(FolderKind.Shared, "/srv/wal")]
    );

    [Fact]
    public void Parse_DropsPrefixesAndQuotes() =>
        Assert.Equal(["/a", "/b c", "/run/redis", "/"], UnitFolder.Parse("-+/a/ \"-/b c\" -/var/run/redis /"));

    [Fact]
    public void UnitFolder_OfTheOperator_IsShared() =>
        Assert.Equal(new(FolderKind.Shared, "/srv/out"), new UnitFolder("/srv/out", true).AddTo(Plan, "db").Folders![^1]);

    [Theory]
    [InlineData("/srv/db/data")]
    [InlineData("/srv/wal/old")]
    [InlineData("/var/lib/redis")]
    [InlineData("/var/log/redis")]
    [InlineData("/run/redis-cache")]
    [InlineData("/etc/redis")]
    public void UnitFolder_OfThePlanOrAPackage_ChangesNothing(string path) =>
        Assert.Same(Plan, new UnitFolder(path, true).AddTo(Plan, "db"));

    [Theory]
    [InlineData("/srv/out", false)]
    [InlineData("/srv/db", true)]
    [InlineData("/srv/home", true)]
    [InlineData("/srv/run", true)]
    [InlineData("/srv/a b", true)]
    [InlineData("/run/out", true)]
    [InlineData("/var/tmp", true)]
    public void UnitFolder_ThatCannotBeShared_GetsAWarning(string path, bool isSafe)
    {
        HostPlan plan = new UnitFolder(path, isSafe).AddTo(Plan, "db");

        Assert.Same(Plan.Folders, plan.Folders);
        Assert.EndsWith("[UnitPathNotShared]", Assert.Single(plan.Warnings!));
    }

    [Theory]
    [InlineData("/var/log/db.log", "LogFileStops")]
    [InlineData("db.log", "LogFileStops")]
    [InlineData("/dev/null", "")]
    [InlineData("", "")]
    public void Log_InAFile_GetsAWarning(string file, string ids) => Assert.Equal(ids, HostRules.CheckLogs("db", file).Ids());

    [Fact]
    public void FileExchange_NamesTheGrant() =>
        Assert.EndsWith("Set-AppFolder db Shared FOLDER -Node NODE", HostRules.FilesNeedSharedFolder.Of("COPY", "db").Message);
}
