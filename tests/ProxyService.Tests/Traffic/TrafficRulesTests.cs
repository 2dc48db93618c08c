using FsCheck.Xunit;
using VersionManager.ProxyService.Traffic;
using static VersionManager.ProxyService.Tests.Traffic.TrafficNode;

namespace VersionManager.ProxyService.Tests.Traffic;

/// <summary>Which version <see cref="TrafficRules"/> makes active, and one member's side of a cutover.</summary>
public sealed class TrafficRulesTests
{
    private const string Both = "start 1; confirmed; activated; start 2;";
    private const string Prepared = "pause; fence; prepare;";

    [Theory]
    [InlineData("none", Both, 1)]
    [InlineData("none", Both + "migrated 2", 2)]
    [InlineData("none", Both + "migrated 2; exit 2", 1)]
    [InlineData("none", Both + "migrated 2; exit 1; start 1; migrated 1", 2)]
    [InlineData("none", Both + "migrated 2; start 3; exit 2", 1)]
    [InlineData("none", Both + "exit 1", 2)]
    [InlineData("none", "start 1; exit 1", 1)]
    [InlineData("none", "start 1; stop 1; stopped 1", null)]
    [InlineData("single", Both + "exit 1", 1)]
    [InlineData("single", Both + "migrated 2; sick 2", 1)]
    [InlineData("single", Both + "migrated 2; sick 2; well 1", 1)]
    [InlineData("single", Both + "migrated 2; sick 2; well 2", 2)]
    [InlineData("single", Both + "migrated 2; sick 2; exit 1", 2)]
    [InlineData("single", Both + "migrated 2; sick 1; sick 2", 2)]
    [InlineData("single", Both + "migrated 2; sick 2; exit 2; start 2; well 2", 1)]
    [InlineData("cutover", Both + "migrated 2", 1)]
    [InlineData("cutover", Both + "exit 1", 1)]
    [InlineData("cutover", Both + "join 2;" + Prepared + "commit; exit 2", 2)]
    [InlineData("cutover", Both + "lost; start 2", null)]
    [InlineData("cutover", "start 1; tombstone 1; stopped 1", null)]
    [InlineData("cutover", "start 1; tombstone 1; stopped 1; start 2", 1)]
    [InlineData("cutover", "start 1; retire 1; stopped 1; start 2", 2)]
    [InlineData("cutover", "start 1; lost; retire 1; stopped 1; start 2", 2)]
    [InlineData("cluster", "start 1", null)]
    public void Active_AfterEvents_Is(string strategy, string script, int? expected) =>
        Assert.Equal(expected, Run(strategy, script).Record.Active?.Major);

    [Theory]
    [InlineData("start 1")]
    [InlineData("start 1; exit 1")]
    [InlineData("start 1; stop 1; stopped 1")]
    [InlineData("start 1; tombstone 1; stopped 1")]
    public void FirstCutoverRelease_AfterOneWithoutAStrategy_LeavesTheDataWhereItIs(string script) =>
        Assert.Equal(V(1), (Run("none", script) with { Strategy = "cutover" }).Then("start 2").Record.Active);

    [Theory]
    [InlineData("cutover", "join 2; fence", "Copying")]
    [InlineData("cutover", "join 2; pause; commit", "Paused")]
    [InlineData("cutover", "join 2; pause; join 2", "Paused")]
    [InlineData("cutover", "join 3", "none")]
    [InlineData("cutover", "join 2; exit 2", "The guest of 2.0 exited.")]
    [InlineData("cutover", "join 2; exit 1", "The guest of 1.0 exited.")]
    [InlineData("cutover", "start 3; join 2; exit 3", "Copying")]
    [InlineData("cutover", "join 2; stop 2", "2.0 is being stopped.")]
    [InlineData("cutover", "join 2; give-up", "gave up")]
    [InlineData("cutover", "join 2;" + Prepared + "give-up; exit 2; stop 2; copied", "Prepared")]
    [InlineData("cutover", "join 2;" + Prepared + "restart", "A daemon restarted before the commit.")]
    [InlineData("cluster", "join 2;" + Prepared + "restart", "A daemon restarted before the commit.")]
    [InlineData("cluster", "join 2 member; pause; restart", "A daemon restarted before the commit.")]
    [InlineData("cluster", "join 2 member;" + Prepared + "restart", "Prepared")]
    [InlineData("cluster", "join 2 etcd;" + Prepared + "restart", "Prepared A daemon restarted before the commit.")]
    [InlineData("cluster", "join 2 etcd;" + Prepared + "abort; give-up", "Prepared aborted")]
    [InlineData("cluster", "join 2 etcd;" + Prepared + "give-up", "Prepared gave up")]
    [InlineData("cluster", "join 2 etcd;" + Prepared + "cancel", "Prepared")]
    [InlineData("cluster", "join 2 etcd;" + Prepared + "give-up; etcd-commits", "committed")]
    [InlineData("cluster", "join 2 etcd;" + Prepared + "etcd-aborts", "etcd aborted")]
    [InlineData("cluster", "join 2 etcd; pause; etcd-commits", "Paused")]
    public void Cutover_AfterEvents_HasThisOutcome(string strategy, string script, string expected) =>
        Assert.Equal(
            expected,
            Run(strategy, Both + script).Record switch
            {
                { Pending: { } pending } => $"{pending.Stage} {pending.AbortProposal}".TrimEnd(),
                { Last: { } last } => last.Failure ?? "committed",
                _ => "none",
            }
        );

    [Theory]
    [InlineData("join 2 automatic; abort; join 2 automatic; abort;", true)]
    [InlineData("join 2 automatic; abort; join 2 automatic; abort; join 2 automatic; abort;", false)]
    [InlineData("join 2 automatic; cancel;", false)]
    [InlineData("join 2; abort;", false)]
    public void AutomaticCutover_AfterEarlierAttempts_StartsOnlyIfSomeAreLeft(string script, bool starts) =>
        Assert.Equal(starts, Run("cutover", Both + script + "join 2 automatic").Record.Pending is not null);

    [Theory]
    [InlineData("join 2;", null)]
    [InlineData("join 2 member;", 1)]
    public void Abort_AfterPreparing_KeepsOnlyTheCoordinatorClosed(string join, int? open) =>
        Assert.Equal(open, Run("cluster", Both + join + Prepared + "abort; activated").Record.Open?.Major);

    [Theory]
    [InlineData("", false)]
    [InlineData("join 2; pause; fence", false)]
    [InlineData("join 2;" + Prepared, true)]
    public void Target_OfACutover_IsProtectedFromStopsOnceItIsPrepared(string script, bool isProtected)
    {
        TrafficRecord record = Run("cutover", Both + script).Record;
        Assert.Equal((true, isProtected, false), (record.Protects(V(1)), record.Protects(V(2)), record.Protects(V(3))));
    }

    [Fact]
    public void Activation_OfAnEarlierEpoch_AdmitsNobody()
    {
        TrafficNode node = Run("cutover", "start 1");
        Assert.Null(node.Then("exit 1; start 1").Then(new TrafficEvent.Activated(node.Record.Epoch)).Record.Open);
    }

    [Fact]
    public void TransientEvents_NeedNoWriteToDisk()
    {
        TrafficNode node = Run("cutover", Both + "join 2");
        Assert.Equal(node.Record.Durable(), node.Then("copied; pause; fence; drain 2; fence 2; sick 2").Record.Durable());
    }

    [Property(MaxTest = 300, Replay = "1,3")]
    public void Clients_OfAVersionWithData_MoveOnlyByACommitAfterTheFence(int seed, bool isClustered)
    {
        foreach ((TrafficNode before, string command, TrafficNode after) in Walk(isClustered ? "cluster" : "cutover", seed))
        {
            if (before.Record is { IsExclusive: true, Active: { } from } && after.Record.Active is { } to && to != from)
                Assert.Equal(
                    ("commit", CutoverStage.Prepared, true),
                    (command, before.Record.Pending?.Stage, after.Record.Stale.Contains(from))
                );
            if (after.Record.Owner != before.Record.Owner && after.Record.IsExclusive)
                Assert.Null(after.Record.Open);
        }
    }
}
