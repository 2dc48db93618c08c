namespace VersionManager.ServerCases.Mysql;

public sealed class MariadbLiveServerTests(MariadbLiveServerStory story)
    : LiveServerTests(story),
        IClassFixture<MariadbLiveServerStory>;

public sealed class MysqlLiveServerTests(MysqlLiveServerStory story)
    : LiveServerTests(story),
        IClassFixture<MysqlLiveServerStory>;

public abstract class LiveServerTests(LiveServerStory story)
{
    public static TheoryData<string> Statements => [LiveServerStory.Alter, LiveServerStory.Flush, LiveServerStory.Drop];

    [Fact]
    public void Check_UpgradeOnASmallDisk_SaysThatNothingWillFollow() =>
        Assert.Matches("does not follow below .*NoQuickRollback", story["plan on a small disk"]);

    [Fact]
    public void Follow_RollbackWouldBeRefused_IsNotReady() => AssertNotReady("refusal", "QuotedSchemaName");

    [Fact]
    public void Follow_LowDisk_WarnsWhileStillReady() =>
        Assert.True(
            story.Get<Readiness>("low disk") is { Ready: true, Warning: not null },
            $"{story.Get<Readiness>("low disk")}"
        );

    [Fact]
    public void DiskFills_WithoutHooks_EndsReplicationBeforeAWriteFails() => Assert.Empty(story["write on a full disk"]);

    [Fact]
    public void Follow_FullDisk_SaysWhy() => AssertNotReady("full disk", "NoSpaceToFollow");

    [Fact]
    public void Follow_FullDisk_NeedsARebuild() => Assert.True(story.Get<Readiness>("full disk").NeedsRebuild);

    [Fact]
    public void Follow_FullDisk_StartsNoChannel() => Assert.Empty(story["channels on a full disk"]);

    [Fact]
    public void Rebuild_FullDisk_IsRefused() => Assert.Matches("NoSpaceToFollow", story["rebuild on a full disk"]);

    [Fact]
    public void Rebuild_DiskFills_GivesWay() => Assert.Matches("given way.*disk had only", story["rebuild fills the disk"]);

    [Theory]
    [InlineData("freed disk")]
    [InlineData("crashed")]
    public void Follow_AfterTheTrouble_IsReadyAgain(string step) =>
        Assert.True(story.Get<Readiness>(step).Ready, story.Get<Readiness>(step).Message);

    [Theory]
    [InlineData("stop")]
    [InlineData("frozen report")]
    public void FrozenFollower_DelaysNothing(string step) => Assert.InRange(story.Get<TimeSpan>(step).TotalSeconds, 0, 15);

    [Fact]
    public void Follow_FrozenFollower_IsNotReady() => AssertNotReady("frozen", "TargetFrozen");

    [Fact]
    public void Follow_FrozenFollower_HasNoLag() => Assert.Null(story.Get<Readiness>("frozen").LagBytes);

    [Fact]
    public void FrozenFollower_KeepsNoBinaryLogOpen() => Assert.Empty(story["dump threads"]);

    [Fact]
    public void Ddl_InALongComparison_Succeeds() => Assert.Empty(story["DDL in comparison"]);

    [Theory]
    [MemberData(nameof(Statements))]
    public void Ddl_InARebuild_Succeeds(string statement) => Assert.Empty(story[statement]);

    [Theory]
    [MemberData(nameof(Statements))]
    public void Rebuild_ClientWaits_SaysThatItGaveWay(string statement) =>
        Assert.Matches(
            // MariaDB locks the table that it flushes, and MySQL does not.
            statement == LiveServerStory.Flush
            && story is MysqlLiveServerStory
                ? "given way.*a flush"
                : @"given way.*the table app\.large",
            story[$"rebuild in {statement}"]
        );

    [Fact]
    public void Dump_InARebuild_NamesNothingOfOurs() => Assert.DoesNotContain("vmproxy", story["dump"]);

    [Fact]
    public void Rebuild_Different_SaysWhatRemains() =>
        Assert.Matches(@"differ.*app\.t.*keeps its previous data", story["different"]);

    [Theory]
    [InlineData("after the difference", "earlier copy, n = 2")]
    [InlineData("after the activation", "earlier copy, n = 2")]
    [InlineData("after a good rebuild", "new copy, n = 3")]
    public void Rebuild_ReplacesTheCopy_OnlyOnceVerified(string step, string data) => Assert.Equal(data, story[step]);

    [Fact]
    public void Follow_AfterARevert_StillKnowsOfUnloggedWrites() =>
        Assert.Contains("sql_log_bin", story.Get<Readiness>("reverted").Message);

    [Fact]
    public void Check_FollowerLosesOurAccountMeanwhile_Passes() => Assert.Empty(story["account dropped in the check"]);

    [Fact]
    public void Rollback_AfterARestoreWithoutOurAccount_ServesTheData() => Assert.Equal("1\n2", story["restored"]);

    private void AssertNotReady(string step, string id)
    {
        Readiness report = story.Get<Readiness>(step);
        Assert.True(!report.Ready && report.Message.Contains($"[{id}]", StringComparison.Ordinal), $"{report}");
    }
}
