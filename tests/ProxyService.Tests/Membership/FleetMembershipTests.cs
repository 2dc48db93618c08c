using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.Kernel.Networking;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Membership;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Membership;

public sealed class FleetMembershipTests : IDisposable
{
    private static readonly IPAddress Node = IPAddress.Parse("10.0.0.1"),
        Known = IPAddress.Parse("10.0.0.2"),
        Stranger = IPAddress.Parse("10.0.0.3");

    private readonly TestFleetKey _fleet = new();
    private readonly DataFolder _folder = new DataFolder(Directory.CreateTempSubdirectory("vmproxy-test-").FullName).Create();

    public void Dispose()
    {
        _fleet.Dispose();
        Directory.Delete(_folder.Root, recursive: true);
    }

    [Fact]
    public void Join_OfARunningFleet_AcceptsKnownNodesUntilTheyHaveProvedThemselves()
    {
        (FleetMembership membership, PeerAuthentication authentication) = Start();
        Assert.Null(membership.Keys);
        Assert.True(authentication.IsIsolated);
        Assert.True(IsRequired(authentication, Known));

        membership.Join(_fleet.Keys.Sign(membership.Request(), Node), [Known]);
        Assert.Equal(_fleet.Keys.Fingerprints, membership.Keys);
        Assert.True(IsRequired(authentication, Stranger));
        Assert.False(IsRequired(authentication, Known));
        Assert.Equal([Known.ToString()], membership.KeylessNodes);
        Assert.False(authentication.IsIsolated);
        string[] purposes = [SyncServer.Purpose, SyncNotice.Purpose, MarkMessage.Purpose, TrafficMessage.Purpose, "offload"];
        Assert.Equal(purposes[..3], purposes.Where(purpose => authentication.IsRequiredOf(Ipv4.ToUInt32(Known), purpose)));

        // Another daemon goes on with it.
        (membership, authentication) = Start();
        Assert.False(IsRequired(authentication, Known));
        authentication.Proved(Ipv4.ToUInt32(Known));
        Assert.True(IsRequired(authentication, Known));
        Assert.Null(membership.KeylessNodes);
        Assert.True(IsRequired(Start().Authentication, Known));
    }

    [Fact]
    public void Join_WithTheCertificateOfAnotherNode_IsRefused()
    {
        (FleetMembership membership, PeerAuthentication authentication) = Start();
        JoinFleetRequest others = _fleet.Keys.Sign(membership.Request(), Known);
        Assert.Equal(ProblemCode.InvalidRequest, Assert.Throws<RefusalException>(() => membership.Join(others, [])).Code);
        Assert.True(authentication.IsIsolated);
    }

    [Fact]
    public async Task Start_WithoutAKey_OpensNoConnection()
    {
        var connector = new PeerConnector(Start().Authentication, open: () => throw new InvalidOperationException());

        PeerConnectException error = await Assert.ThrowsAsync<PeerConnectException>(() =>
            connector.ConnectAsync(Known, MarkMessage.Purpose, "web", null, TestContext.Current.CancellationToken)
        );

        Assert.Contains("no fleet key", error.Message, StringComparison.Ordinal);
    }

    // A cluster asks every node that is down before it decides, and would go on alone if it knew none.
    [Fact]
    public void Start_WithoutAKey_CountsEarlierPeersAsDownUntilItJoins()
    {
        (FleetMembership membership, PeerAuthentication authentication) = Start();
        var store = new PeerStore(_folder, TimeProvider.System);
        var peers = new PeerTable(store, [new KnownNode(Known)], TimeSpan.FromMinutes(1), TimeProvider.System)
        {
            IsIsolated = () => authentication.IsIsolated,
        };
        uint known = Ipv4.ToUInt32(Known);

        Assert.Equal([new PeerInfo(Known, PeerState.Down)], peers.Read());
        Assert.Equal((PeerState.Unauthenticated, false, false), (peers.StateOf(known), peers.IsNode(known), peers.Heard(known)));

        membership.Join(_fleet.Keys.Sign(membership.Request(), Node), [Known]);
        Assert.Equal((PeerState.Node, true, true), (peers.StateOf(known), peers.IsNode(known), peers.Heard(known)));
    }

    [Theory]
    [InlineData("damaged")]
    [InlineData("for another address")]
    public void Start_WithoutAUsableCertificate_SpeaksWithNobodyAndSaysSo(string certificate)
    {
        FleetMembership membership = Start(certificate == "damaged" ? Node : Known).Membership;
        membership.Join(_fleet.Keys.Sign(membership.Request(), certificate == "damaged" ? Node : Known), []);
        if (certificate == "damaged")
            File.WriteAllText(_folder.File("fleet.json"), "{");

        // Also after a second start, which finds no damaged file any more.
        Start();
        (membership, PeerAuthentication authentication) = Start();
        Assert.Null(membership.Keys);
        Assert.True(IsRequired(authentication, Stranger));
        Assert.Contains("Install-VmNode", Assert.Single(membership.Warnings), StringComparison.Ordinal);

        membership.Join(_fleet.Keys.Sign(membership.Request(), Node), []);
        Assert.Empty(membership.Warnings);
        Assert.NotNull(authentication.Certificate);
        Assert.Empty(Start().Membership.Warnings);
    }

    private static bool IsRequired(PeerAuthentication authentication, IPAddress host) =>
        authentication.IsRequiredOf(Ipv4.ToUInt32(host));

    private (FleetMembership Membership, PeerAuthentication Authentication) Start(IPAddress? address = null)
    {
        PeerAuthentication authentication = new();
        return (new FleetMembership(_folder, address ?? Node, authentication, TimeProvider.System), authentication);
    }
}
