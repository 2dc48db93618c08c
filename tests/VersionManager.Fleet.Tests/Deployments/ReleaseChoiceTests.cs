using VersionManager.Fleet.Deployments;

namespace VersionManager.Fleet.Tests.Deployments;

/// <summary>The nodes run 2.0.</summary>
public sealed class ReleaseChoiceTests
{
    [Theory]
    [InlineData("3.0", true)]
    [InlineData("3.0 secret", false)]
    [InlineData("3.0 unfinished", false)]
    [InlineData("1.0", false)]
    [InlineData("2.0", true)]
    [InlineData("2.0 edited", false)]
    public async Task FindSource_UsesTheFolder_OnlyIfSomebodyNamedItsVersion(string folder, bool isUsed)
    {
        var model = new ModelDeployment();
        await model.RunAsync();
        string[] words = folder.Split(' ');
        var local = new LocalRelease(new(words[0]), words.Contains("unfinished"), !words.Contains("edited"));

        Assert.Equal(isUsed, ReleaseChoice.FindSource(local, model.Observe(), words.Contains("secret")) is null);
    }

    [Fact]
    public void IsUsable_RefusedFirstDeployment_IsFalse() =>
        Assert.False(ReleaseChoice.IsUsable(new(new(2, 0), IsUnfinished: true, IsIntact: true), new ModelDeployment().Observe()));
}
