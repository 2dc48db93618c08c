using VersionManager.Contracts.Control;
using VersionManager.Fleet.DatabaseUpgrades;

namespace VersionManager.Fleet.Tests.DatabaseUpgrades;

public sealed class RestartLimitTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    private static readonly UpgradeGoal Goal = new("valkey") { MaxPause = TimeSpan.FromSeconds(5) };

    [Theory]
    [InlineData(null)]
    [InlineData(5)]
    public void Apply_RestartWithinTheLimit_KeepsTheGoal(int? seconds) =>
        Assert.Same(Goal, RestartLimit.Apply(Goal, HostThatRestartsIn(seconds)));

    [Fact]
    public void Apply_SlowRestart_NamesTheReasonAndALimit()
    {
        var error = Assert.Throws<NodeException>(() => RestartLimit.Apply(Goal, HostThatRestartsIn(20)));

        Assert.Matches(@"because it has a TLS port\. Its expected pause of 20 s .* -MaxPause \d+s", error.Message);
    }

    private UpgradeHost HostThatRestartsIn(int? seconds) =>
        new(fleet.First, new(new Dictionary<string, string>()), new(DaemonState.Absent, []))
        {
            Plan = new(new(7, 0), new(9, 0), "/usr/bin", "/opt/bin", 6379, "redis.service", "/var/lib")
            {
                Recipe = "redis",
                Release = new HostPlan { RestartSeconds = seconds, RestartReason = "it has a TLS port" },
            },
        };
}
