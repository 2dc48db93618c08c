using System.Net;
using Microsoft.AspNetCore.Http;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.GatewayFakes;
using VersionManager.GatewayService.Tests.Comparison;
using VersionManager.GatewayService.Voting;

namespace VersionManager.GatewayService.Tests.Voting;

public sealed class VotingTests : IAsyncLifetime
{
    private const string Right = """{"tax":19}""";
    private const string Wrong = """{"tax":0}""";

    private TestGateway _gateway = null!;
    private FakeVersion[] _newestFirst = [];

    private VotingUsage Votes => _gateway.Service<VoteTally>().Read()!;

    public async ValueTask InitializeAsync()
    {
        (_gateway, _newestFirst) = await TestGateway.StartAsync(["3.0", "2.0", "1.0"]);
        // On a busy machine, any body can take longer than the default.
        _gateway.Service<BallotCollector>().BodyTimeout = TimeSpan.FromMinutes(2);
        await PublishAsync(routes => routes);
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task Read_WithAWrongNewestVersion_GetsTheMajorityAndNamesTheDissenter()
    {
        Store(Wrong, Right, """{ "tax": 19 }""");

        using HttpResponseMessage response = await _gateway.Client.GetAsync("/orders/1?token=secret");
        await Wait.UntilAsync(() => Task.FromResult(Votes.Dissents.Count > 0));

        Assert.Equal((Right, "2.0", "2/3"), await DescribeAsync(response));
        Dissent dissent = Assert.Single(Votes.Dissents);
        Assert.Equal((new Version(3, 0), "GET /orders/{id}", "$.tax"), (dissent.Version, dissent.Route, dissent.Field));
    }

    [Fact]
    public async Task Read_WithASlowVersion_DoesNotWaitAndStillChecksIt()
    {
        Store(Wrong, Right, Right);
        var slow = new TaskCompletionSource<bool>();
        _newestFirst[0].Before = _ => slow.Task;

        Assert.Equal(Right, await _gateway.Client.GetStringAsync("/orders/1"));
        slow.SetResult(false);

        await Wait.UntilAsync(() => Task.FromResult(Votes.Dissents.Count > 0));
    }

    [Fact]
    public async Task Read_WithoutAMajority_GetsTheNewestResponse()
    {
        Store(Wrong, Right, Right);
        using var closed = new ClosedPort();
        await PublishAsync(routes => routes with { Versions = [.. routes.Versions.Take(2), closed.Replace(routes.Versions[2])] });

        Assert.Equal((Wrong, "3.0", "1/3"), await DescribeAsync(await _gateway.Client.GetAsync("/orders/1")));
        await Wait.UntilAsync(() => Task.FromResult(Votes.Dissents.Count > 0));

        Assert.Equal((1, null), (Votes.Splits, Assert.Single(Votes.Dissents).Version));
    }

    [Fact]
    public async Task Read_ThatRacesAWrite_IsNoDissent()
    {
        Store(Wrong, Wrong, Wrong);
        var commit = new TaskCompletionSource<bool>();
        _newestFirst[0].Before = context => context.Request.Method == "PUT" ? commit.Task : Task.FromResult(false);
        Task<HttpResponseMessage> write = _gateway.PutAsync("/orders/1", Right);
        await Wait.UntilAsync(() => Task.FromResult(_newestFirst[1..].All(v => v.Store["/orders/1"].Length == Right.Length)));

        Assert.Equal(Right, await _gateway.Client.GetStringAsync("/orders/1"));
        await Wait.UntilAsync(async () => (await _gateway.UsageAsync(_newestFirst[0])).Reads == 1);
        commit.SetResult(false);
        await write;
        await Wait.UntilAsync(async () => (await _gateway.UsageAsync(_newestFirst[0])).Reads == 2);
        // A real dissent, whose confirmation cannot begin before the first has ended.
        _newestFirst[0].Store["/orders/1"] = """{"tax":19,"extra":1}"""u8.ToArray();
        await Wait.UntilAsync(async () => await _gateway.Client.GetStringAsync("/orders/1") == Right && Votes.Dissents.Count > 0);

        Assert.Equal("$.extra", Assert.Single(Votes.Dissents).Field);
    }

    [Fact]
    public async Task Read_WithVolatileAndIgnoredFields_HasAMajority()
    {
        await PublishAsync(routes => routes with { Voting = new(["$.build"]) });
        foreach (FakeVersion version in _newestFirst)
        {
            version.Before = async context =>
            {
                context.Response.Headers.ETag = $"\"{version.Version}\"";
                await context.Response.WriteAsync(
                    $$"""{"build":"{{version.Version}}","id":"{{Guid.NewGuid()}}","at":"{{DateTime.UtcNow:O}}"}"""
                );
                return true;
            };
        }

        Assert.Equal("2/3", (await DescribeAsync(await _gateway.Client.GetAsync("/"))).Votes);
    }

    [Fact]
    public async Task Read_ThatOnlyTheOldestVersionHas_IsNotOutvotedBy404()
    {
        _newestFirst[2].Store["/old"] = "kept"u8.ToArray();

        Assert.Equal("kept", await _gateway.Client.GetStringAsync("/old"));
        Assert.Equal(HttpStatusCode.NotFound, (await _gateway.Client.GetAsync("/none")).StatusCode);
    }

    [Fact]
    public async Task Read_ThatIsLarge_IsStreamedWithoutAVote()
    {
        string large = new('x', 600 << 10);
        Store(large, large, large);

        Assert.Equal((large, "3.0", null), await DescribeAsync(await _gateway.Client.GetAsync("/orders/1")));
        using var head = new HttpRequestMessage(HttpMethod.Head, "/orders/1");
        Assert.Equal(large.Length, (await _gateway.Client.SendAsync(head)).Content.Headers.ContentLength);
    }

    [Theory]
    [InlineData("off")]
    [InlineData("stale")]
    [InlineData("canary")]
    [InlineData("shadow")]
    public async Task Read_WithFewerThanThreeVoters_IsNotVotedOn(string cause)
    {
        Store(Wrong, Right, Right);
        GatewayRoute oldest = _newestFirst[2].Route;
        await PublishAsync(routes =>
            cause switch
            {
                "off" => routes with { Voting = null },
                "stale" => routes with { Versions = [.. routes.Versions.Take(2), oldest with { Behind = true }] },
                "canary" => routes with { Canary = new CanaryRoute(oldest.Version, new CanaryRule()) },
                _ => routes with
                {
                    Versions = [.. routes.Versions.Take(2)],
                    Shadow = new("id", oldest, MirrorStage.Compare, false),
                },
            }
        );

        Assert.Equal((Wrong, "3.0", null), await DescribeAsync(await _gateway.Client.GetAsync("/orders/1")));
    }

    private void Store(params string[] bodies)
    {
        foreach ((FakeVersion version, string body) in _newestFirst.Zip(bodies))
            version.Store["/orders/1"] = System.Text.Encoding.UTF8.GetBytes(body);
    }

    private Task PublishAsync(Func<GatewayRoutes, GatewayRoutes> change) =>
        _gateway.Daemon.AppliedAsync(
            _gateway.Daemon.Publish(
                change(new GatewayRoutes(0, [.. _newestFirst.Select(version => version.Route)]) { Voting = new([]) })
            )
        );

    private static async Task<(string Body, string Version, string? Votes)> DescribeAsync(HttpResponseMessage response) =>
        (
            await response.Content.ReadAsStringAsync(),
            response.Headers.GetValues("VM-Version").Single(),
            response.Headers.TryGetValues("VM-Votes", out IEnumerable<string>? votes) ? votes.Single() : null
        );
}
