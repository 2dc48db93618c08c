using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.DataPath;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Tests.Migrations;
using static VersionManager.ProxyService.Tests.Migrations.MigrationNode;

namespace VersionManager.ProxyService.Tests.Versions;

/// <summary>The final migration starts only after the old version's last client is gone.</summary>
public sealed class StopFenceTests
{
    private static readonly ClientFlows Client = new("router", One.Key.Version, IPAddress.Parse("10.0.0.9"), OpenFlows: 1);

    // How many clients the old version had at the start of each migrate hook.
    private readonly ConcurrentQueue<int> _clients = [];

    [Fact]
    public async Task Stop_ConnectionNeverEnds_DisconnectsItAfterTheTimeoutAndThenMigrates()
    {
        await using NodeHarness node = await WithBothAsync(NodeHarness.StartAsync());
        Connect(node);
        await StopAsync(node, drainSeconds: 5);
        await node.PassAsync(TimeSpan.FromSeconds(3));
        Assert.Single(node.DataPath.Native);
        await ObsoleteAsync(node);
        Assert.Equal([0], _clients);
        Assert.Equal(1, node.Version(One.Key)!.CutConnections);
    }

    [Fact]
    public async Task Stop_RepeatedWithAShorterTimeout_UsesIt()
    {
        await using NodeHarness node = await WithBothAsync(NodeHarness.StartAsync());
        Connect(node);
        await StopAsync(node, drainSeconds: 3600);
        await node.PassAsync(TimeSpan.FromSeconds(2));
        await StopAsync(node, drainSeconds: 0);
        await ObsoleteAsync(node);
        Assert.Equal([0], _clients);
    }

    [Fact]
    public async Task Stop_OfTheDefault_PromotesTheSuccessorBeforeItDisconnects()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        await node.RunAsync(Of(Two.Manifest.Hooks, new ReleaseMigration { Start = MigrationStart.Manual }));
        Connect(node);
        await StopAsync(node);
        await ObsoleteAsync(node);
        Assert.Equal([1, 0], _clients);
    }

    [Fact]
    public async Task Stop_SuccessorHasNoGateway_MigratesAgainAfterTheGatewayDrained()
    {
        GatewayManifest gateway = ReleaseManifestReader.ReadGateway(JsonElement.Parse("""{"listen":"tcp/80","upstream":81}"""));
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(TestRelease.Of("router", "1.0", manifest => manifest with { Gateway = gateway }));
        await node.RunAsync(Two);
        var drained = new ConcurrentQueue<bool>();
        node.Guests.During = (command, _) =>
        {
            if (Is(command, "migrate"))
                drained.Enqueue(node.Get<PublishedRoutes>().Of("router").Versions.Single().Draining);
            return Task.CompletedTask;
        };
        await StopAsync(node);
        await ObsoleteAsync(node);
        Assert.Equal([false, true], drained);
    }

    [Fact]
    public async Task Daemon_KilledDuringTheDrain_StillDisconnectsFirst()
    {
        NodeHarness node = await WithBothAsync(NodeHarness.StartAsync());
        Connect(node);
        await StopAsync(node);
        await using NodeHarness next = await node.KilledAsync(node.Guests.Survivors());
        Connect(next);
        await next.Daemon.StartAsync(NodeHarness.Cancellation);
        await ObsoleteAsync(next);
        Assert.Equal([0], _clients);
    }

    [Fact]
    public async Task Successor_CrashesAndClientsReturn_TheyAreDisconnectedAndMigratedAgain()
    {
        await using NodeHarness node = await WithBothAsync(NodeHarness.StartAsync());
        (Task reached, Action letGo) = node.HoldAt("migrate");
        await StopAsync(node);
        await reached.WaitAsync(NodeHarness.Patience, NodeHarness.Cancellation);
        node.Guests.End(Two.Key, "it was killed.");
        await node.UntilAsync(() => node.Version(One.Key)!.IsDefault);
        Connect(node);
        letGo();
        await ObsoleteAsync(node);
        Assert.Equal(0, _clients.Last());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Tombstone_FromAPeer_DisconnectsAndThenMigrates(bool operatorAsksToo)
    {
        var peers = new FakePeers();
        await using NodeHarness a = await WithBothAsync(NodeHarness.StartAsync(peers, "10.0.0.1")),
            b = await WithBothAsync(NodeHarness.StartAsync(peers, "10.0.0.2"));
        Connect(b);
        await SendTombstoneAsync(a, b);
        if (operatorAsksToo)
            await StopAsync(b);
        await ObsoleteAsync(b);
        Assert.Equal([0], _clients);
    }

    [Fact]
    public async Task Tombstone_WhoseMigrationFails_KeepsTheGuestAndShowsWhy()
    {
        var peers = new FakePeers();
        await using NodeHarness a = await WithBothAsync(NodeHarness.StartAsync(peers, "10.0.0.1")),
            b = await WithBothAsync(NodeHarness.StartAsync(peers, "10.0.0.2"));
        b.Guests.Hook = (_, command) => new CommandResult(Is(command, "migrate") ? 1 : 0, "no space left");
        await SendTombstoneAsync(a, b);
        await FastForwardAsync(b, () => b.Version(One.Key)!.Reason is not null);
        Assert.Matches("^router 1.0 was not stopped.*no space left", b.Version(One.Key)!.Reason);
        Assert.Equal(GuestState.Running, b.Guests.Of(One.Key)!.State);
    }

    [Theory]
    [InlineData("1.0", HttpStatusCode.NoContent, 0)]
    [InlineData("2.0", HttpStatusCode.Conflict, 1)]
    [InlineData("9.0", HttpStatusCode.NotFound, 1)]
    public async Task DeleteClients_UnlessDefaultOrUnknown_DisconnectsThem(string version, HttpStatusCode status, int left)
    {
        await using NodeHarness node = await WithBothAsync(NodeHarness.StartAsync());
        node.DataPath.Native = [Client with { Version = Version.Parse(version) }];
        Assert.Equal(status, (await node.SendAsync("DELETE", $"/v1/versions/router/{version}/clients")).Status);
        Assert.Equal(left, node.DataPath.Native.Count);
    }

    private void Connect(NodeHarness node)
    {
        node.DataPath.Native = [Client];
        node.Guests.During = (command, _) =>
        {
            if (Is(command, "migrate"))
                _clients.Enqueue(node.DataPath.Native.Count);
            return Task.CompletedTask;
        };
    }

    private static async Task SendTombstoneAsync(NodeHarness from, NodeHarness to)
    {
        await StopAsync(from);
        await ObsoleteAsync(from);
        await to.HearAsync(from);
        await to.UntilAsync(() => to.Version(One.Key)!.State == AppVersionState.Stopping);
    }

    private static async Task<NodeHarness> WithBothAsync(Task<NodeHarness> starting)
    {
        NodeHarness node = await starting;
        await node.RunAsync(One);
        await node.RunAsync(Two);
        return node;
    }

    private static async Task StopAsync(NodeHarness node, int drainSeconds = 1)
    {
        string request = $$"""{"obsolete":true,"drainSeconds":{{drainSeconds}}}""";
        Assert.Equal(HttpStatusCode.Accepted, (await node.SendAsync("POST", "/v1/versions/router/1.0/stop", request)).Status);
    }

    private static Task ObsoleteAsync(NodeHarness node) =>
        FastForwardAsync(node, () => node.Version(One.Key)?.State == AppVersionState.Obsolete);

    private static Task FastForwardAsync(NodeHarness node, Func<bool> until) =>
        node.UntilAsync(() =>
        {
            node.Clock.Advance(TimeSpan.FromMilliseconds(250));
            return until();
        });
}
