using FsCheck.Xunit;
using VersionManager.ProxyService.Traffic;
using static VersionManager.ProxyService.Tests.Traffic.TrafficNode;

namespace VersionManager.ProxyService.Tests.Traffic;

/// <summary>What <see cref="ClusterRules"/> concludes from the records of other members.</summary>
public sealed class ClusterRulesTests
{
    private const string Second = "10.0.0.2",
        Third = "10.0.0.3";
    private const string Prepared = "join 2 member; pause; fence; prepare;";

    private static readonly TrafficNode Member = Run("cluster", "start 1; confirmed; activated; start 2")
        .Then(new TrafficEvent.MembersNamed([Self, Second, Third]));

    [Theory]
    [InlineData(Prepared, Prepared + "commit", 2, nameof(Standing.Confirmed), null)]
    [InlineData(Prepared + "abort", Prepared + "commit", 2, nameof(Standing.Confirmed), null)]
    [InlineData(Prepared, Prepared + "abort", 1, nameof(Standing.Confirmed), "aborted")]
    [InlineData(Prepared, Prepared, 1, nameof(Standing.Confirmed), "pending")]
    [InlineData(Prepared, "", 1, nameof(Standing.Confirmed), "pending")]
    [InlineData("", Prepared + "commit", 2, nameof(Standing.Excluded), null)]
    [InlineData("", "join 1; prepare; commit", 1, nameof(Standing.Confirmed), null)]
    [InlineData(Prepared, "join 1; prepare; commit", 1, nameof(Standing.Confirmed), "The cluster went on without this node.")]
    [InlineData("lost", "", 1, nameof(Standing.Excluded), null)]
    public void Member_ThatHearsAPeer_FollowsItsDecision(string own, string peer, int active, string standing, string? outcome)
    {
        TrafficRecord record = Hear(Member.Then(own), Member.Then(peer).AsPeer()).Record;
        Assert.Equal(
            (V(active), standing, outcome),
            (record.Active, $"{record.Standing}", record.Pending is null ? record.Last?.Failure : "pending")
        );
    }

    [Theory]
    [InlineData(Prepared, Second, true, true)]
    [InlineData(Prepared, Third, true, true)]
    [InlineData("join 2 member", Second, true, true)]
    [InlineData("join 2 member", Third, true, false)]
    [InlineData(Prepared, Second, false, false)]
    [InlineData(Prepared, "10.0.0.9", true, false)]
    public void Peer_ThatIsNotInTheCutover_AbortsItOnlyIfItMustHaveJoined(
        string own,
        string peer,
        bool askedAfterJoining,
        bool aborts
    )
    {
        TrafficNode earlier = Member.Then("join 2; abort; confirmed"),
            node = earlier.Then(own);
        node = node.Then(
            new TrafficEvent.PeerHeard(Self, peer, earlier.AsPeer(), askedAfterJoining ? node.Record.Pending : null)
        );
        Assert.Equal(aborts, node.Record.Pending is null);
    }

    [Fact]
    public void Member_ThatAPendingCutoverExcludes_IsFencedUntilAMajorityIsPastIt()
    {
        TrafficNode node = Hear(Member, Excluding());
        Assert.Equal((Standing.Suspended, Admission.Fenced), (node.Record.Standing, node.Plan.Of(V(1))!.Admission));
        Assert.Equal(Standing.Suspended, Poll(node, Excluding()).Record.Standing);
        Assert.Equal(Standing.Confirmed, Poll(node, Member.AsPeer()).Record.Standing);
    }

    [Fact]
    public void Member_ThatMissedACopy_RemembersWhichVersionItServed() =>
        Assert.Equal(V(1), Hear(Member, Member.Then(Prepared + "commit").AsPeer()).Record.LastServed);

    [Theory]
    [InlineData("none", "start 1", "none", "start 2")]
    [InlineData("cluster", "", "cluster", "start 1; confirmed")]
    [InlineData("cluster", "start 1", "cluster", "")]
    public void Peer_WhereOneIsNoMemberOfACluster_ChangesNothing(string strategy, string own, string peerStrategy, string peer)
    {
        TrafficNode node = Run(strategy, own);
        Assert.Equal(node.Record, Hear(node, Run(peerStrategy, peer).AsPeer()).Record);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("join 2 member", true)]
    [InlineData(Prepared, false)]
    [InlineData(Prepared + "commit", false)]
    [InlineData("lost", false)]
    public void RestartedMember_IsConfirmed_OnlyByAPeerThatCannotHaveSwitched(string peer, bool confirms) =>
        Assert.Equal(confirms, Poll(Member.Then("restart"), Member.Then(peer).AsPeer()).Record.Standing == Standing.Confirmed);

    [Fact]
    public void Poll_OfAnEarlierEpochOrWithoutAMajority_ConfirmsNothing()
    {
        TrafficNode node = Member.Then("restart");
        var peers = new Dictionary<string, PeerTraffic> { [Second] = Member.AsPeer() };
        Assert.Equal(
            Standing.Unconfirmed,
            node.Then(new TrafficEvent.Polled(Self, node.Record.Epoch - 1, peers)).Record.Standing
        );
        Assert.Equal(
            Standing.Unconfirmed,
            node.Then(new TrafficEvent.Polled(Self, node.Record.Epoch, new Dictionary<string, PeerTraffic>())).Record.Standing
        );
    }

    [Theory]
    [InlineData("start 1; start 2", "start 2", 1)]
    [InlineData("start 2", "start 1; start 2", null)]
    [InlineData("tombstone 1; stopped 1; start 2", "start 1; start 2", 2)]
    public void NewCluster_StartsWithTheLowestVersionOfAnyMember(string own, string peer, int? first) =>
        Assert.Equal(first, Poll(Run("cluster", own), Run("cluster", peer).AsPeer()).Record.Active?.Major);

    [Property(MaxTest = 300, Replay = "1,3")]
    public void AnyHalfAndAnyMajority_ShareAMember(byte size, ushort switching, ushort confirming)
    {
        string[] members = [.. Enumerable.Range(0, (size % 7) + 1).Select(index => $"10.0.0.{index}")];
        string[] half = [.. members.Where((_, index) => ((switching >> index) & 1) == 1)],
            majority = [.. members.Where((_, index) => ((confirming >> index) & 1) == 1)];
        Cluster cluster = Cluster.Unknown.With(members);
        Assert.False(cluster.HasHalf(half) && cluster.HasMajority(majority) && !half.Intersect(majority).Any());
    }

    [Property(MaxTest = 300, Replay = "1,3")]
    public void Member_ThatHearsAnyPeer_GetsAnotherVersionOnlyByItsOwnCutoverOrStaysClosed(int seed)
    {
        foreach (
            (TrafficNode node, TrafficNode peer) in Walk("cluster", seed)
                .Zip(Walk("cluster", ~seed), (own, other) => (own.After, other.After))
        )
        {
            TrafficRecord before = node.Record,
                after = Hear(node, peer.AsPeer()).Record;
            Assert.True(after.Cluster.Generation >= before.Cluster.Generation);
            if (before.Active is not null && after.Active != before.Active && !after.NeedsOperator)
                Assert.Equal(peer.Record.Cluster.DecidedBy, (before.Pending?.Cutover ?? before.Last?.Cutover)?.Id);
        }
    }

    private static PeerTraffic Excluding()
    {
        PeerTraffic peer = Member.Then("join 2 member").AsPeer();
        return peer with { Pending = peer.Pending! with { Cutover = peer.Pending.Cutover with { Excluded = [Self] } } };
    }

    private static TrafficNode Hear(TrafficNode node, PeerTraffic peer) =>
        node.Then(new TrafficEvent.PeerHeard(Self, Second, peer, Asked: null));

    private static TrafficNode Poll(TrafficNode node, PeerTraffic peer) =>
        node.Then(new TrafficEvent.Polled(Self, node.Record.Epoch, new Dictionary<string, PeerTraffic> { [Second] = peer }));
}
