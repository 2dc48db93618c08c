using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Membership;

/// <summary>A cluster of two members, of which only one has got the fleet key.</summary>
public sealed class UncertifiedPeerTests : IAsyncLifetime
{
    private const string ExcludeKeyed = "\"exclude\":[\"10.0.0.1\"]";

    private readonly FakePeers _peers = new();
    private NodeHarness _keyed = null!;
    private NodeHarness _keyless = null!;

    public async ValueTask InitializeAsync()
    {
        _keyed = await NodeHarness.StartAsync(_peers, "10.0.0.1");
        _keyless = await NodeHarness.StartAsync(_peers, "10.0.0.2");
        foreach (NodeHarness node in new[] { _keyed, _keyless })
        {
            await node.SendAsync("POST", "/v1/traffic/db/members", """{"members":["10.0.0.1","10.0.0.2"]}""");
            await node.RunBothAsync(manifest => manifest with { Clustered = true });
        }
        await _keyed.UntilAsync(() => _keyed.Open() == One.Version && _keyless.Open() == One.Version);
        _peers.Keyless.Add(IPAddress.Parse("10.0.0.2"));
    }

    public async ValueTask DisposeAsync()
    {
        await _keyed.DisposeAsync();
        await _keyless.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cutover_OfEitherCoordinator_IsAbortedAndNamesTheCause(bool isKeyed)
    {
        CutoverInfo cutover = await (isKeyed ? _keyed : _keyless).SwitchAsync(Two);

        Assert.Contains("10.0.0.2 lacks the fleet key", cutover.Reason, StringComparison.Ordinal);
        Assert.Equal((One.Version, One.Version), (_keyed.Open(), _keyless.Open()));
    }

    [Fact]
    public async Task Exclusion_ByTheKeylessNode_IsAborted()
    {
        CutoverInfo cutover = await _keyless.SwitchAsync(Two, ExcludeKeyed);

        Assert.Contains("did not accept its exclusion", cutover.Reason, StringComparison.Ordinal);
        Assert.Equal(One.Version, _keyed.Open());
    }

    [Fact]
    public async Task Record_OfALaterGeneration_MovesNoClient()
    {
        _peers.Leave(_keyed.Address);
        Assert.Equal(CutoverState.Committed, (await _keyless.SwitchAsync(Two, ExcludeKeyed)).State);

        PeerResponse response = await _keyed.Get<RecordExchange>().AskAsync("db", "10.0.0.2", NodeHarness.Cancellation);

        Assert.Equal((Two.Version, One.Version), (response.Traffic!.Active, _keyed.Open()));
    }

    [Fact]
    public async Task RolloutRecord_OfTheKeylessNode_IsRefused()
    {
        await using var connection = new TrafficConnection("10.0.0.1", "db", _keyless.Get<TrafficConnect>());

        RefusalException refusal = await Assert.ThrowsAsync<RefusalException>(() =>
            connection.SendAsync(new TrafficMessage(Rollout: new()), NodeHarness.Cancellation)
        );

        Assert.Contains("lacks the fleet key", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restart_OfEitherDaemon_GetsItsMajority(bool isKeyed)
    {
        await using NodeHarness back = await (isKeyed ? _keyed : _keyless).KilledAndStartedAgainAsync();

        await back.UntilOpenAsync(One);

        Assert.Equal(One.Version, back.Open());
    }
}
