using FsCheck.Xunit;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Traffic;
using static VersionManager.ProxyService.Tests.Traffic.TrafficNode;

namespace VersionManager.ProxyService.Tests.Traffic;

/// <summary>What <see cref="RolloutRules"/> lets the version of a rollout have.</summary>
public sealed class RolloutRulesTests
{
    private const string Ready = "start 1; rollout 2 Standby Running; start 2; migrated 2;";

    [Theory]
    [InlineData(Ready, 1, "Standby Running")]
    [InlineData(Ready + "exit 1", 1, "Standby Running")]
    [InlineData(Ready + "rollout 2 Promoted Running", 2, "Promoted Running")]
    [InlineData(Ready + "exit 2; start 2; rollout 2 Promoted Running", 1, "Promoted Running")]
    [InlineData(Ready + "rollout 2 Promoted Running; rollout 2 Canary Suspended", 2, "Promoted Suspended")]
    [InlineData(Ready + "rollout 2 Promoted Running; canary-failed", 1, "Promoted Running errors")]
    [InlineData(Ready + "rollout 2 Promoted RollingBack; rollout 2 Promoted Running", 1, "Promoted RollingBack")]
    [InlineData(Ready + "rollout 2 Promoted RollingBack; canary-failed; rollout 2 Promoted RolledBack", 1, "Promoted RolledBack")]
    [InlineData(Ready + "rollout 2 Promoted RolledBack; tombstone 2", 1, "none")]
    [InlineData(Ready + "rollout 2 Promoted Completed", 2, "none")]
    [InlineData("rollout 2 Standby Running; start 2", 2, "Standby Running")]
    [InlineData("start 1; start 2; migrated 2; rollout 2 Standby Running", 2, "Promoted Running")]
    public void Rollout_AfterEvents_LeavesThisVersionActiveAndThisHold(string script, int active, string hold)
    {
        TrafficRecord record = Run("none", script).Record;
        Assert.Equal(
            (V(active), hold),
            (record.Active, record.Rollout is { } left ? $"{left.Stage} {left.State} {left.Failure}".TrimEnd() : "none")
        );
    }

    [Theory]
    [InlineData(Ready)]
    [InlineData("rollout 2 Standby Running; start 1; start 2")]
    [InlineData("start 1; start 2; migrated 2; rollout 2 Standby Running")]
    public void Baseline_WheneverTheRecordArrives_IsTheOlderVersion(string script) =>
        Assert.Equal(V(1), Run("none", script).Record.Rollout!.Baseline);

    [Fact]
    public void Hold_OfARolloutThatNoLongerConcernsTheNode_IsDropped() =>
        Assert.Null(Run("none", Ready).Then(new TrafficEvent.RolloutChanged(null)).Record.Rollout);

    [Property(MaxTest = 300, Replay = "1,3")]
    public void Version_ThatIsNotPromoted_NeverTakesClientsFromAnOlderOne(int seed, bool isSingle)
    {
        foreach ((TrafficNode before, _, TrafficNode after) in Walk(isSingle ? "single" : "none", seed))
        {
            if (
                after.Record.Rollout is { } hold
                && !hold.Allows(MemberStage.Promoted)
                && after.View.FactsOf("app").Wanted.Any(version => version < hold.Version)
            )
                Assert.False(after.Record.Active == hold.Version && before.Record.Active != hold.Version);
        }
    }
}
