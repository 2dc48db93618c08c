using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Tests.Mysql;

public sealed class MysqlFollowerTests
{
    private const string MetadataLock = "Waiting for table metadata lock";

    private static readonly ServerThread Copy = new("1", "vmproxy", "169.254.77.1:4000", "Query", "Writing to net");

    [Theory]
    [InlineData("app.t", "EXCLUSIVE", MetadataLock, true)]
    [InlineData("app.t", "SHARED_NO_READ_WRITE", MetadataLock, true)]
    [InlineData("app.other", "SHARED_READ", "Waiting for table flush", true)]
    [InlineData("app.other", "EXCLUSIVE", MetadataLock, false)]
    [InlineData("app.t", "SHARED_WRITE", MetadataLock, false)]
    public void Read_GivesWay_OnlyToAClientThatItBlocks(string table, string type, string state, bool givesWay)
    {
        List<TableLock> locks = [new("1", "app.t", "SHARED_READ", true), new("2", table, type, false)];

        Assert.Equal(givesWay, TableLock.Blocking(locks, [Copy, Client(state)]) is [{ Thread: "1" }]);
    }

    [Theory]
    [InlineData("Binlog Dump", "Writing to net", "", true)]
    [InlineData("Binlog Dump GTID", "Sending to client", "", true)]
    [InlineData("Binlog Dump", "Master has sent all binlog to slave", MetadataLock, false)]
    [InlineData("Sleep", "", "Waiting for global read lock", true)]
    [InlineData("Query", "Writing to net", "Waiting for next activation", false)]
    public void FrozenVersion_LosesAThread_OnlyIfThatDoesHarm(string command, string state, string client, bool isHeld) =>
        Assert.Equal(
            isHeld,
            ServerThread.HeldByOtherVersion([Copy with { Command = command, State = state }, Client(client)]) is [{ Id: "1" }]
        );

    [Theory]
    [InlineData(200, 0, "")]
    [InlineData(199, 0, "NoSpaceToFollow")]
    [InlineData(500, 100, "")]
    [InlineData(499, 100, "NoSpaceToFollow")]
    public void Follower_NeedsTheReserve_AfterCatchingUp(long free, long missed, string ids) =>
        Assert.Equal(ids, FollowerDisk.Check("1.0", new FollowerSpace(free, 1000), missed).Ids());

    [Fact]
    public void Disk_RollbackBelowTheFollowersReserve_IsAccepted() =>
        Assert.Empty(FollowerDisk.Check("1.0", FollowerSpace.OfRollback(900 << 20), missedBytes: 0));

    [Theory]
    [InlineData(200, "", false, "")]
    [InlineData(199, "", false, "NoQuickRollback")]
    [InlineData(200, "audit", false, "NoQuickRollback")]
    [InlineData(200, "", true, "NoQuickRollback")]
    public void Upgrade_NamesWhatPreventsAQuickRollback(long free, string plugin, bool alwaysCopies, string ids) =>
        Assert.Equal(ids, new FollowFacts(new(free, 1000), plugin == "" ? [] : [plugin], alwaysCopies).Check().Ids());

    [Theory]
    [InlineData(false, null, null, true)]
    [InlineData(true, null, null, false)]
    [InlineData(false, "No copy.", null, false)]
    [InlineData(false, null, "5% compared", false)]
    public void Rollback_IsReady_OnlyIfAcceptedAndQuick(bool isRefused, string? reasonToCopy, string? delay, bool isReady)
    {
        var facts = new SwitchFacts(
            [isRefused ? VersionFacts.TableNameCase.Of() : VersionFacts.CollationsChange.Of("2.0")],
            reasonToCopy,
            delay
        );

        Assert.Equal(isReady, facts.Obstacle is null);
    }

    [Fact]
    public void Rollback_WithADelay_SaysSoInItsPlan() =>
        Assert.Equal("RollbackWaits", Assert.Single(new SwitchFacts([], Delay: "5% compared").Check()).Id);

    [Fact]
    public void Rollback_ToAFrozenVersion_IsRefused() =>
        Assert.Equal("TargetFrozen", SwitchFacts.CheckResponse("1.0", isFrozen: true).Ids());

    private static ServerThread Client(string state) => new("2", "app", "10.0.0.7:4000", "Query", state);
}
