using VersionManager.Recipes.Redis.Handovers;

namespace VersionManager.Recipes.Tests;

public sealed class RedisUpgradeTests
{
    private static readonly Version To = new(9, 0);

    private static readonly SettingAdapter Redis = new(new HashSet<string> { "extended", "primaryauth" });

    [Fact]
    public void Adapt_RemovedDirective_IsRenamedOrBecomesAComment() =>
        Assert.Equal("port 1\r\n#  Extended yes\r\nmasterauth a", Redis.Adapt("port 1\r\n Extended yes\r\nprimaryauth a"));

    [Fact]
    public void Restore_AdaptedFile_KeepsOtherComments() =>
        Assert.Equal(
            "# extended no\nextended yes\n",
            SettingAdapter.Restore(Redis.Adapt("# extended no\nextended yes\n", "#9 "), "#9 ")
        );

    [Theory]
    [InlineData("extended yes", "")]
    [InlineData("port 1", "IncludedSettingMissing")]
    public void CheckIncludes_RemovedDirective_MustBeInTheMainFile(string main, string ids) =>
        Assert.Equal(ids, Upgrade.CheckIncludes(Redis, HostConfig.Parse("port 1\nextended yes"), main, "/r.conf", To).Ids());
}
