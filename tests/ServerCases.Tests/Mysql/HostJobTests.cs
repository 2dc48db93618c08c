namespace VersionManager.ServerCases.Mysql;

public abstract class HostJobTests(HostJobStory story)
{
    [Theory]
    [InlineData("upgrade")]
    [InlineData("rollback")]
    [InlineData("second upgrade")]
    [InlineData("full rollback")]
    [InlineData("logical upgrade")]
    public void BinaryLogs_AfterASwitch_AreAllAboveTheSourcesLast(string step)
    {
        string last = story.Get<string[]>($"before {step}")[^1];

        Assert.All(story.Get<string[]>($"after {step}"), log => Assert.True(string.CompareOrdinal(log, last) > 0, log));
    }

    [Fact]
    public void BinaryLogs_OfTheVersionsOwnClients_AreKept() =>
        Assert.Equal($"{story.Get<string[]>("before upgrade").Length}", story["kept"]);

    [Theory]
    [InlineData("renewed")]
    [InlineData("renewed, rollback")]
    public void Certificate_Renewed_IsServed(string step) => Assert.Equal("2", story[step]);

    [Theory]
    [InlineData("rollback plan", "catches up by replication")]
    [InlineData("full rollback plan", "has no copy of the data")]
    public void Rollback_CopiesEverything_OnlyAfterARestore(string step, string plan) => Assert.Matches(plan, story[step]);

    [Fact]
    public void Restart_WithoutARestore_KeepsTheFollower() => Assert.True(story.Get<Readiness>("restarted").Ready);

    [Theory]
    [InlineData("full rollback rows", "1,2,3,4,6,7,8")]
    [InlineData("unmanaged", "1,20")]
    [InlineData("unmanaged, rollback", "1,20,21")]
    [InlineData("unmanaged import", "1,22")]
    public void ColdBackup_Restored_IsServedAndWritable(string step, string rows) => Assert.Equal(rows, story[step]);

    [Theory]
    [InlineData("emptied")]
    [InlineData("emptied import")]
    public void Folder_Emptied_IsNotServed(string step) => Assert.EndsWith("[NoData]", story[step], StringComparison.Ordinal);
}
