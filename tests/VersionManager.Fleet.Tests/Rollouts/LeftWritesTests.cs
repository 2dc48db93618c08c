using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Stopping;

namespace VersionManager.Fleet.Tests.Rollouts;

public sealed class LeftWritesTests
{
    [Fact]
    public void Of_VersionsShareTheirWrites_IsNull()
    {
        Assert.Null(LeftWrites.Of(Fleets.Web with { Strategy = ReleaseStrategy.Single, Shared = ["/up"] }));
        Assert.Null(
            LeftWrites.Of(
                Fleets.Web with
                {
                    State = ["/data"],
                    Gateway = GatewayFields.Read(new Dictionary<string, object?> { ["listen"] = "tcp/80", ["upstream"] = 81 }),
                }
            )
        );
    }

    [Theory]
    [InlineData(null)]
    [InlineData(ReleaseStrategy.Single)]
    public void Of_OwnState_NamesItsFolders(ReleaseStrategy? strategy)
    {
        LeftWrites left = LeftWrites.Of(Fleets.Web with { Strategy = strategy, State = ["/data"] })!;

        Assert.True(left.IsCertain);
        Assert.Contains("state folders (/data)", left.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_NoStrategyAndNoDeclaredData_IsUncertain() => Assert.False(LeftWrites.Of(Fleets.Web)!.IsCertain);
}
