using System.Net;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.GatewayFakes;

namespace VersionManager.GatewayService.Tests.Comparison;

public class MirrorTests
{
    [Theory]
    [InlineData("none")]
    [InlineData("single")]
    [InlineData("cutover")]
    public async Task Mirror_SlowShadow_GetsEveryRequestOnceAndInOrder(string strategy)
    {
        await using MirroredApp app = await MirroredApp.StartAsync(strategy);
        var release = new TaskCompletionSource();
        app.Shadow.Before = async context =>
        {
            await release.Task;
            Assert.Equal("shadow", context.Request.Headers["VM-Mirrored"]);
            return false;
        };
        await app.RestartAsync("PUT /a body");

        for (int i = 0; i < 5; i++)
        {
            string value = new((char)('a' + i), 1 + (i * 50_000));
            using HttpResponseMessage stored = await app.Gateway.PutAsync("a", value);
            Assert.Equal("stored by 1.0", await stored.Content.ReadAsStringAsync());
            Assert.Equal(value, await app.Client.GetStringAsync("a"));
        }
        release.SetResult();

        ComparisonInfo result = await app.ResultAsync(10);
        Assert.Empty(result.Differences);
        Assert.Equal((10, null), (result.Compared, result.OutOfSync));
        Assert.Equal(app.Active.Requests, app.Shadow.Requests);
        Assert.Equal((10, 10), (result.ActiveLatency!.Count, result.ShadowLatency!.Count));
    }

    [Theory]
    [InlineData("hang", "did not respond")]
    [InlineData("crash", "could not be reached")]
    [InlineData("flood", "more than")]
    public async Task Mirror_BrokenShadow_FailsNoClient(string fault, string expected)
    {
        await using MirroredApp app = await MirroredApp.StartAsync(configure: options =>
            fault == "hang" ? options with { Timeout = TimeSpan.FromMilliseconds(50) } : options
        );
        app.Active.Before = MirroredApp.Json(_ => "{}");
        app.Shadow.Before = async context =>
        {
            byte[] chunk = new byte[64 << 10];
            while (fault == "flood" && !context.RequestAborted.IsCancellationRequested)
                await context.Response.Body.WriteAsync(chunk, context.RequestAborted);
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
            return true;
        };
        using var closed = new ClosedPort();
        if (fault == "crash")
        {
            var crashed = new ShadowRoute("crashed", closed.Replace(app.Shadow.Route), MirrorStage.Compare, false);
            await app.Gateway.Daemon.AppliedAsync(app.Gateway.Daemon.Publish(app.Routes() with { Shadow = crashed }));
        }

        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(HttpStatusCode.OK, (await app.Gateway.PutAsync("a", "1")).StatusCode);
            Assert.Equal("{}", await app.Client.GetStringAsync("a"));
        }

        ComparisonInfo result = await app.ResultAsync(6);
        Assert.Equal(6, result.Differing);
        Assert.Contains(expected, result.Differences.First(group => group.Field == "response").Examples[0].Shadow);
        Assert.Equal(fault == "flood" ? 0 : 3, result.DroppedWrites);
    }

    [Fact]
    public async Task Mirror_FullQueue_ShedsReadsBeforeWrites()
    {
        await using MirroredApp app = await MirroredApp.StartAsync(configure: options => options with { QueueBytes = 100_000 });
        var release = new TaskCompletionSource();
        app.Shadow.Before = async _ =>
        {
            await release.Task;
            return false;
        };
        await app.Gateway.PutAsync("a", new string('a', 10_000));
        for (int i = 0; i < 5; i++)
            await app.Client.GetStringAsync("a");

        await app.Gateway.PutAsync("b", new string('b', 70_000));
        ComparisonInfo shed = await app.ResultAsync(info => info.Skipped == 5);
        await app.Gateway.PutAsync("c", new string('c', 70_000));
        release.SetResult();

        Assert.Null(shed.OutOfSync);
        ComparisonInfo result = await app.ResultAsync(8);
        Assert.Equal(["PUT /a", "PUT /b"], app.Shadow.Requests);
        Assert.Equal(1, result.DroppedWrites);
        Assert.Contains("queue", result.OutOfSync);
    }

    [Fact]
    public async Task Mirror_OversizedWrite_IsOutOfSyncUntilTheNextShadow()
    {
        await using MirroredApp app = await MirroredApp.StartAsync(configure: options => options with { MaxRequestBytes = 10 });

        await app.Gateway.PutAsync("a", "more than ten bytes");
        await app.ResultAsync(1);
        await app.RestartAsync();

        Assert.Equal("more than ten bytes", Encoding.UTF8.GetString(app.Active.Store["/a"]));
        Assert.Contains("more than 10 bytes", (await app.ResultAsync(0)).OutOfSync);
        await app.PublishAsync(id: "second");
        Assert.Null((await app.ResultAsync(0)).OutOfSync);
        Assert.Empty(app.Shadow.Requests);
    }

    [Fact]
    public async Task Mirror_ReplayAndGatewayError_AreNotMirrored()
    {
        await using MirroredApp app = await MirroredApp.StartAsync("none");

        await app.Gateway.PutAsync("a", "1", key: "k");
        using HttpResponseMessage replay = await app.Gateway.PutAsync("a", "1", key: "k");
        using HttpResponseMessage refused = await app.Gateway.PutAsync("a", "2", key: "k");

        Assert.True(replay.Headers.Contains("Idempotency-Replayed"));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, refused.StatusCode);
        ComparisonInfo result = await app.ResultAsync(3);
        Assert.Equal((1, 2, null), (result.Compared, result.Skipped, result.OutOfSync));
        Assert.Equal(["PUT /a"], app.Shadow.Requests);
    }

    [Theory]
    [InlineData("single")]
    [InlineData("cutover")]
    public async Task Mirror_WriteWithUnknownOutcome_IsOutOfSync(string strategy)
    {
        await using MirroredApp app = await MirroredApp.StartAsync(strategy);
        app.Active.Before = context =>
        {
            context.Abort();
            return Task.FromResult(true);
        };

        await app.Gateway.PutAsync("a", "1", method: HttpMethod.Post);

        Assert.Contains("unknown", (await app.ResultAsync(1)).OutOfSync);
        Assert.Empty(app.Shadow.Requests);
    }

    [Fact]
    public async Task Mirror_RestartedGateway_IsOutOfSync()
    {
        await using MirroredApp app = await MirroredApp.StartAsync();

        await app.Gateway.StopGatewayAsync();
        await app.Gateway.StartGatewayAsync();

        Assert.Contains("restarted", (await app.ResultAsync(0)).OutOfSync);
    }

    [Fact]
    public async Task Mirror_EarlyStages_CountAndThenSendOnlyWrites()
    {
        await using MirroredApp app = await MirroredApp.StartAsync();

        await app.PublishAsync(MirrorStage.Count, "second");
        await app.Gateway.PutAsync("counted", "1");
        await app.PublishAsync(MirrorStage.Write, "second");
        await app.Gateway.PutAsync("sent", "1");
        await app.Client.GetStringAsync("sent");

        ComparisonInfo result = await app.ResultAsync(info => info.Pending == 0);
        Assert.Equal((0, 1, null), (result.Compared, result.WritesDuringCopy, result.OutOfSync));
        Assert.Equal(["PUT /sent"], app.Shadow.Requests);
    }

    [Fact]
    public async Task Mirror_ReadsOnly_SendsOnlySafeReads()
    {
        await using MirroredApp app = await MirroredApp.StartAsync();
        app.Active.Reads = app.Shadow.Reads = [.. app.Active.Reads, new("POST", "/search")];
        app.Active.Before = app.Shadow.Before = MirroredApp.Json(_ => "{}");
        await app.PublishAsync(id: "second", readsOnly: true);

        await app.Gateway.PutAsync("a", "1");
        await app.Gateway.PutAsync("search", "1", method: HttpMethod.Post);
        await app.Client.GetStringAsync("a");

        ComparisonInfo result = await app.ResultAsync(3);
        Assert.Equal((1, null), (result.Compared, result.OutOfSync));
        Assert.Equal(["GET /a"], app.Shadow.Requests);
    }

    [Fact]
    public async Task Mirror_CanaryResponse_IsNotComparedButItsWriteIsSent()
    {
        await using MirroredApp app = await MirroredApp.StartAsync();
        FakeVersion canary = await app.Gateway.AddAsync("1.5");
        GatewayRoutes routes = app.Routes() with
        {
            Versions = [canary.Draining, app.Active.Route],
            Canary = new CanaryRoute(canary.Version, new CanaryRule { Percent = 100 }),
        };
        await app.Gateway.Daemon.AppliedAsync(app.Gateway.Daemon.Publish(routes));

        await app.Gateway.PutAsync("a", "1");
        await app.Client.GetStringAsync("a");

        ComparisonInfo result = await app.ResultAsync(2);
        Assert.Equal((0, null), (result.Compared, result.OutOfSync));
        Assert.Equal(["PUT /a"], app.Shadow.Requests);
    }

    [Fact]
    public async Task Mirror_ClientOfTheOldInterface_GoesThroughTheShadowsTranslator()
    {
        await using MirroredApp app = await MirroredApp.StartAsync("none");
        (app.Shadow.Translates, app.Shadow.Predecessor) = (true, app.Active.Version);
        app.Active.Before = MirroredApp.Json(_ => """{"old":1}""");
        app.Shadow.Before = async context =>
        {
            string body = await new StreamReader(context.Request.Body).ReadToEndAsync();
            if (context.Request.Path == "/request")
                context.Response.Headers["VM-Target"] = "/v2/a";
            return await MirroredApp.Json(_ => context.Request.Path == "/v2/a" ? """{"new":1}""" : body.Replace("new", "old"))(
                context
            );
        };
        await app.PublishAsync(id: "second");
        app.Client.DefaultRequestHeaders.Add("VM-Interface", "1.0");

        await app.Gateway.PutAsync("a", "1");

        ComparisonInfo result = await app.ResultAsync(1);
        Assert.Empty(result.Differences);
        Assert.Equal(1, result.Compared);
        Assert.Equal(["POST /request", "PUT /v2/a", "POST /answer"], app.Shadow.Requests);
    }

    [Fact]
    public async Task Mirror_WebSocketAndEventStream_AreSkipped()
    {
        await using MirroredApp app = await MirroredApp.StartAsync(configure: options =>
            options with
            {
                StreamAfter = TimeSpan.FromMilliseconds(50),
            }
        );
        app.Active.Before = async context =>
        {
            using WebSocket? socket = context.WebSockets.IsWebSocketRequest
                ? await context.WebSockets.AcceptWebSocketAsync()
                : null;
            await (
                socket?.SendAsync(new byte[] { 7 }, WebSocketMessageType.Binary, true, default)
                ?? context.Response.WriteAsync("data: 1\n")
            );
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
            return true;
        };

        using var client = new ClientWebSocket { Options = { Proxy = null } };
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{app.Gateway.Port}/chat"), default);
        using var events = new StreamReader(await app.Client.GetStreamAsync("events"));

        Assert.Equal(1, (await client.ReceiveAsync(new byte[8], default)).Count);
        Assert.Equal("data: 1", await events.ReadLineAsync());
        ComparisonInfo result = await app.ResultAsync(2);
        Assert.Equal((2, null), (result.Skipped, result.OutOfSync));
        Assert.Empty(app.Shadow.Requests);
        await app.Active.KillAsync();
    }
}
