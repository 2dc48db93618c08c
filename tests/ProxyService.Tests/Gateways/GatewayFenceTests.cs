using Microsoft.AspNetCore.Http;
using VersionManager.GatewayFakes;
using VersionManager.Kernel.Processes;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Tests.Gateways;

/// <summary>The daemon fences real gateway processes.</summary>
public sealed class GatewayFenceTests : IAsyncLifetime
{
    private const int ContinueSignal = 18,
        StopSignal = 19;

    // Follows the routes, and forwards a request to the first version. It knows nothing about fences.
    private const string Relay = """
        #!/usr/bin/perl
        use strict; use IO::Socket;
        sub routes {
            my $daemon = IO::Socket::UNIX->new($ENV{VM_GATEWAY_SOCKET}) or die "no daemon: $!";
            print $daemon "GET $ENV{VM_GATEWAY_ROUTES}?after=$_[0]&wait=30 HTTP/1.0\r\nHost: daemon\r\n\r\n";
            join('', <$daemon>);
        }
        if (!fork()) {
            my $sequence = -1;
            while (1) { $sequence = $1 if routes($sequence) =~ /"sequence":(\d+)/ }
        }
        open(my $listen, '+<&=', 3) or die "no socket: $!";
        while (accept(my $client, $listen)) {
            next if fork();
            my ($address) = routes(-1) =~ /"address":"([^"]+)"/;
            my $server = IO::Socket::INET->new("$address:$ENV{UPSTREAM}") or die "no server: $!";
            sysread($client, my $bytes, 4096);
            syswrite($server, $bytes);
            syswrite($client, $bytes) while sysread($server, $bytes, 4096);
            exit 0;
        }
        """;

    private readonly TaskCompletionSource _closedAtServer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private GatewayNode _node = null!;

    private static CancellationToken Cancellation => NodeHarness.Cancellation;

    public async ValueTask InitializeAsync() => _node = await GatewayNode.StartAsync();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Fence_ClientsNotPaused_FailsIfThereIsAGateway()
    {
        Assert.True(FenceAsync().IsCompletedSuccessfully);
        await _node.RunAsync("1.0");
        await _node.ServingAsync();

        await Assert.ThrowsAsync<RefusalException>(FenceAsync);
    }

    [Fact]
    public async Task Fence_StoppedGatewayOfAnEarlierDaemon_WaitsUntilItContinues()
    {
        using HttpResponseMessage stream = await OpenStreamAsync(await _node.RunAsync("1.0"));
        int process = await _node.ServingAsync();
        ProcessCalls.Kill(process, StopSignal);
        await _node.StopDaemonAsync();
        await _node.StartDaemonAsync();

        Pause();
        Task fence = FenceAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => fence.WaitAsync(TimeSpan.FromMilliseconds(200), Cancellation));
        ProcessCalls.Kill(process, ContinueSignal);
        await fence;

        await AssertCutOffAsync(stream);
        Assert.Equal(process, await _node.ServingAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fence_StreamInAReplacedProcess_CutsItOff(bool isStopped)
    {
        using HttpResponseMessage stream = await OpenStreamAsync(await _node.RunAsync("1.0"));
        NodeProcess replaced = NodeProcess.Find(await _node.ServingAsync())!;
        GatewayPolls polls = _node.Daemon.Get<GatewayPolls>();
        _node.WriteProgram();
        _node.Daemon.GatewayProcesses.Look();
        await Wait.UntilAsync(() =>
            _node.Daemon.Get<GatewayStore>().All.Count(record => polls.LastOf(record.Process) is not null) == 2
        );
        if (isStopped)
            ProcessCalls.Kill(replaced.Id, StopSignal);
        // A replaced process still follows the routes.
        _node.Daemon.Get<VersionTable>().Apply("store", new TrafficEvent.DrainRequested(new Version(1, 0)));
        long drained = _node.Daemon.Get<PublishedRoutes>().Of("store").Sequence;
        await Wait.UntilAsync(() => isStopped || polls.LastOf(replaced)?.Sequence >= drained);

        Pause();
        await FenceAsync();

        await AssertCutOffAsync(stream);
    }

    [Fact]
    public async Task Fence_ProgramWithAConnection_DisconnectsItAndKeepsItRunning()
    {
        await using FakeVersion version = await FakeVersion.StartNewAsync("1.0");
        await _node.Daemon.RunAsync(
            TestRelease.Of(
                "store",
                "1.0",
                manifest =>
                    manifest with
                    {
                        Gateway = version.Gateway with
                        {
                            Listen = $"tcp/{_node.Port}",
                            Upstream = 0,
                            Program = ["bin/relay"],
                            Reads = [],
                            Writes = [],
                            Older = [],
                        },
                        Environment = new Dictionary<string, string> { ["UPSTREAM"] = $"{version.Gateway.Upstream}" },
                    },
                ("bin/relay", Relay)
            )
        );
        using HttpResponseMessage stream = await OpenStreamAsync(version);
        int process = await _node.ServingAsync();

        Pause();
        await FenceAsync();

        await AssertCutOffAsync(stream);
        Assert.Empty(_node.Daemon.Get<PublishedRoutes>().Of("store").Versions);
        Assert.NotNull(NodeProcess.Find(process));
    }

    private void Pause() => _node.Daemon.Get<VersionTable>().Apply("store", new TrafficEvent.RecordLost());

    private Task FenceAsync() =>
        _node.Daemon.Get<GatewayFence>().WaitAsync("store", Cancellation).WaitAsync(NodeHarness.Patience, Cancellation);

    private async Task<HttpResponseMessage> OpenStreamAsync(FakeVersion version)
    {
        version.Before = async context =>
        {
            await context.Response.WriteAsync("event", context.RequestAborted);
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return _closedAtServer.TrySetResult();
        };
        await _node.ServingAsync();
        return await _node.Client.GetAsync(_node.Url, HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }

    private async Task AssertCutOffAsync(HttpResponseMessage stream)
    {
        await _closedAtServer.Task.WaitAsync(NodeHarness.Patience, Cancellation);
        await Assert.ThrowsAsync<HttpRequestException>(() => stream.Content.ReadAsStringAsync(Cancellation));
    }
}
