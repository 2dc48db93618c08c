using System.Net;
using System.Net.Sockets;
using VersionManager.ProxyService.Tests.Routing;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Floods;

/// <summary>Whatever arrives at a port of the daemon, it serves honest flows all the while, and has forgotten the rest soon
/// after.</summary>
public abstract class GarbageTests(RoutedNetwork network)
{
    private const int Port = 7016;

    [Fact]
    public async Task Garbage_AtEveryPort_DisturbsNoFlowAndLeavesNothing()
    {
        var garbage = new Garbage();
        using IDisposable server = network.A["1.0"].ServeTagged(Port, "1.0"),
            datagrams = network.A["1.0"].ServeTaggedUdp(Port, "1.0");
        using Socket client = await network.B["1.0"].ConnectAsync(network.A.Address, Port);
        Assert.EndsWith("x", await client.AskAsync("x"), StringComparison.Ordinal);
        // What the first garbage makes the runtime load and the pools keep is not counted.
        await ThrowAsync(garbage);
        Resources before = await SettledAsync(null);

        Task thrown = ThrowAsync(garbage);
        int asked = 0;
        for (; !thrown.IsCompleted; asked++)
        {
            Assert.EndsWith("x", await client.AskAsync("x"), StringComparison.Ordinal);
            using Socket other = await network.B["1.0"].ConnectAsync(network.A.Address, Port);
            Assert.EndsWith("y", await other.AskAsync("y"), StringComparison.Ordinal);
            await Task.Delay(20, TestContext.Current.CancellationToken);
        }

        await thrown;
        Resources after = await SettledAsync(before);
        TestContext.Current.TestOutputHelper?.WriteLine($"{asked} rounds of honest requests; before {before}, after {after}");
        Assert.InRange(asked, 1, int.MaxValue);
        Assert.InRange(after.Managed - before.Managed, long.MinValue, 4 << 20);
        Assert.InRange(after.Resident - before.Resident, long.MinValue, 64 << 20);
    }

    private async Task ThrowAsync(Garbage garbage)
    {
        NetworkNamespace node = network.A.Namespace;
        IPEndPoint[] outside = [new(network.A.Address, 7077), new(network.A.Address, Port), new(network.A.Address, 61_001)];
        foreach (IPEndPoint port in outside)
        {
            garbage.Send(network.Host, port);
            await garbage.ConnectAsync(network.Host, port);
        }

        // As a program on the node may, and as a peer's guest may.
        var intercept = new IPEndPoint(IPAddress.Loopback, 15_001);
        garbage.Send(node, intercept);
        await garbage.ConnectAsync(node, intercept);
        garbage.Send(network.B["1.0"], outside[1]);
        await garbage.ConnectAsync(network.B["1.0"], outside[1]);
    }

    /// <summary>Waits until the garbage is forgotten: at the latest when streams without a header are given up.</summary>
    private async Task<Resources> SettledAsync(Resources? before)
    {
        await network.A.Router.DoAsync("decide NoSuchVersion");
        Resources now = await Resources.OfAsync(network.A);
        await Wait.UntilAsync(
            async () =>
            {
                await network.A.Router.DoAsync("decide NoSuchVersion");
                Resources last = now;
                now = await Resources.OfAsync(network.A);
                return before is null ? now.Descriptors == last.Descriptors : now.Descriptors <= before.Descriptors + 10;
            },
            () => $"{now} is not {before}"
        );
        return now;
    }
}

[Collection(nameof(FloodedNetwork))]
public sealed class UserspaceGarbageTests(FloodedNetwork network) : GarbageTests(network);

/// <summary>The same network with offload, and so with version ports.</summary>
public sealed class GarbageNetwork : OffloadedNetwork
{
    /// <inheritdoc/>
    protected override string[] Options => [.. base.Options, FloodedNetwork.ShortIdle];
}

/// <inheritdoc/>
public sealed class OffloadedGarbageTests(GarbageNetwork network) : GarbageTests(network), IClassFixture<GarbageNetwork>;
