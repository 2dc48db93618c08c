using Microsoft.AspNetCore.Http;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Wire;
using VersionManager.GatewayFakes;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Tests.Gateways;

/// <summary>Stops of a version while a real gateway has a request in flight there.</summary>
public sealed class GatewayDrainTests : IAsyncLifetime
{
    private static readonly ReleaseKey Key = new("store", new Version(2, 0));
    private static readonly StopVersionRequest Default = new(10, false, false, false) { FinishRequests = true };

    private readonly TaskCompletionSource _finish = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SkippingClock _clock = new();
    private GatewayNode _node = null!;

    private static CancellationToken Cancellation => NodeHarness.Cancellation;

    public async ValueTask InitializeAsync() => _node = await GatewayNode.StartAsync(_clock);

    public ValueTask DisposeAsync()
    {
        _finish.TrySetResult();
        return _node.DisposeAsync();
    }

    [Theory]
    [InlineData("stop")]
    [InlineData("rollback")]
    [InlineData("tombstone")]
    [InlineData("stop after a gateway replacement")]
    public async Task Drain_RequestOf45Seconds_EndsWithIt(string cause)
    {
        using HttpResponseMessage response = await OpenAsync("text/plain");
        await BeginAsync(cause);

        await SkipAsync(45);
        Assert.Equal(AppVersionState.Stopping, _node.Daemon.Version(Key)!.State);
        _finish.SetResult();

        Assert.Equal("first last", await response.Content.ReadAsStringAsync(Cancellation));
        Assert.Equal((0, 0), await CutAsync());
    }

    [Theory]
    [InlineData("text/plain", true, 300, 1, 0)]
    [InlineData("text/plain", false, 10, 1, 0)]
    [InlineData("text/event-stream", true, 10, 0, 1)]
    public async Task Drain_AtItsLimit_CountsWhatIsCut(string type, bool finishRequests, int limit, int requests, int streams)
    {
        using HttpResponseMessage response = await OpenAsync(type);
        await _node.Daemon.StopRunner.StopAsync(Key, Default);
        // The later request decides.
        await _node.Daemon.StopRunner.StopAsync(Key, Default with { FinishRequests = finishRequests });

        await SkipAsync(limit);

        Assert.Equal((requests, streams), await CutAsync());
    }

    [Theory]
    [InlineData("text/plain", 1, "requests: 1;")]
    [InlineData("text/event-stream", 0, "streams: 1.")]
    public async Task Restart_AtItsLimit_CountsWhatIsCut(string type, int requests, string warning)
    {
        using HttpResponseMessage response = await OpenAsync(type);
        HandoverTable table = _node.Daemon.Get<HandoverTable>();

        await _node.Daemon.SendAsync("POST", "/v1/handovers/store", """{"kind":"Restart","drainSeconds":1}""");
        await Wait.UntilAsync(() => table.Find("store")!.Info is { CutRequests: not null, Step: not "Prepare" });

        Assert.Equal(requests, table.Find("store")!.Info.CutRequests);
        Assert.Contains(table.Find("store")!.Info.Warnings!, text => text.Contains(warning, StringComparison.Ordinal));
    }

    private async Task BeginAsync(string cause)
    {
        NodeHarness daemon = _node.Daemon;
        switch (cause)
        {
            case "rollback":
                await daemon.Get<VersionRollback>().RunAsync(Key, new RollBackRequest(Key.Version, null, false));
                return;
            case "tombstone":
                DateTimeOffset now = _clock.GetUtcNow();
                var tombstone = new VersionMark(VersionCode.Encode(Key.Version), false, now, null, 1);
                daemon.StopRunner.Begin(daemon.Get<VersionTable>().Learn("store", [tombstone], _ => true, now).ToStop);
                return;
            case not "stop":
                _node.WriteProgram();
                daemon.GatewayProcesses.Look();
                GatewayPolls polls = daemon.Get<GatewayPolls>();
                await Wait.UntilAsync(() =>
                    daemon.Get<GatewayStore>().All.Count(one => polls.LastOf(one.Process) is not null) == 2
                );
                break;
        }
        await daemon.StopRunner.StopAsync(Key, Default);
    }

    private async Task<HttpResponseMessage> OpenAsync(string type)
    {
        await _node.RunAsync("1.0", manifest => manifest with { Strategy = ReleaseStrategy.Single });
        FakeVersion version = await _node.RunAsync("2.0", manifest => manifest with { Strategy = ReleaseStrategy.Single });
        version.Before = async context =>
        {
            context.Response.ContentType = type;
            await context.Response.WriteAsync("first", context.RequestAborted);
            await _finish.Task;
            await context.Response.WriteAsync(" last", context.RequestAborted);
            return true;
        };
        await _node.ServingAsync();
        await _node.Daemon.Get<IGateways>().WaitUntilUsedAsync(Key, Cancellation);
        return await _node.Client.GetAsync(_node.Url, HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }

    // The pauses let the drain see the time before and after.
    private async Task SkipAsync(int seconds)
    {
        await Wait.UntilAsync(() => _node.Daemon.Get<VersionTable>().View.TrafficOf("store").Draining.Contains(Key.Version));
        await Task.Delay(250, Cancellation);
        _clock.Seconds = seconds;
        await Task.Delay(500, Cancellation);
    }

    private async Task<(int?, int?)> CutAsync()
    {
        await _node.Daemon.StopRunner.WaitAsync(Key, Cancellation).WaitAsync(NodeHarness.Patience, Cancellation);
        AppVersionInfo stopped = _node.Daemon.Version(Key)!;
        return (stopped.CutRequests, stopped.CutConnections);
    }

    private sealed class SkippingClock : TimeProvider
    {
        public int Seconds { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + (Seconds * TimestampFrequency);
    }
}
