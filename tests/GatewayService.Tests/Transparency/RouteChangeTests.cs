using System.Net;
using Microsoft.AspNetCore.Http;
using VersionManager.GatewayFakes;

namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>Concurrent writes, and routes that change while they are in flight.</summary>
public sealed class RouteChangeTests : IAsyncLifetime
{
    private readonly TaskCompletionSource<bool> _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestGateway _gateway = null!;
    private FakeVersion _old = null!;
    private FakeVersion _new = null!;

    public async ValueTask InitializeAsync()
    {
        _gateway = await TestGateway.StartAsync();
        (_old, _new) = (await _gateway.AddAsync("1.0"), await _gateway.AddAsync("2.0"));
        _old.Before = _ => _released.Task;
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Theory]
    [InlineData("single", null)]
    [InlineData("cutover", null)]
    [InlineData("none", null)]
    [InlineData("none", "key")]
    public async Task Posts_ToOnePathOfOneVersion_RunInParallel(string strategy, string? key)
    {
        await _gateway.UseAsync(strategy, _old.Route);

        await FinishAsync(await BeginPostsAsync(20, key));
    }

    [Theory]
    [InlineData("single", "single")]
    [InlineData("none", "single")]
    [InlineData("single", "none")]
    public async Task Posts_InFlightAtAPromotion_AreNotRepeated(string before, string after)
    {
        await _gateway.UseAsync(before, _old.Route);
        Task<string>[] posts = await BeginPostsAsync(2);

        await _gateway.UseAsync(after, _new.Route, _old.Draining);

        Assert.Equal(2, (await _gateway.UsageAsync(_old)).InFlight);
        Assert.Equal("stored by 2.0", await PostAsync());
        await FinishAsync(posts);
        Assert.Single(_new.Requests);
    }

    [Fact]
    public async Task SecondVersion_OverlappingWritesInFlight_IsUsedOnlyAfterThem()
    {
        await _gateway.UseAsync("none", _old.Route);
        Task<string>[] posts = await BeginPostsAsync(2);

        Task applied = _gateway.UseAsync("none", _new.Route, _old.Route);
        await Wait.UntilAsync(() => _gateway.Service<GatewayService.Routes.UnreplicatedWrites>().SoleVersion is null);

        Assert.False(applied.IsCompleted);
        await FinishAsync(posts);
        await applied;
        Assert.Empty(_new.Requests);
        Assert.Equal("stored by 2.0", await PostAsync());
    }

    [Theory]
    [InlineData("single", "single")]
    [InlineData("single", "none")]
    [InlineData("none", "single")]
    [InlineData("none", "none")]
    public async Task Posts_VersionUnreachable_WaitForTheNextOne(string before, string after)
    {
        await _gateway.UseAsync(before, _old.Route);
        await _old.KillAsync();
        Task<string>[] posts = [.. Enumerable.Range(0, 10).Select(_ => PostAsync())];
        await _gateway.UntilUnderWayAsync(_old);

        await _gateway.UseAsync(after, _new.Route);

        Assert.All(await Task.WhenAll(posts), body => Assert.Equal("stored by 2.0", body));
        Assert.Equal(10, _new.Requests.Count);
        Assert.Equal("body"u8.ToArray(), _new.Store["/a"]);
    }

    [Fact]
    public async Task Single_SlowErrorResponse_ReachesTheClientOnce()
    {
        _new.TimeoutSeconds = 1;
        _new.Before = async context =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1.2 * _new.TimeoutSeconds));
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (StatusCodes.Status503ServiceUnavailable, "1");
            return true;
        };
        await _gateway.UseAsync("single", _new.Route, _old.Draining);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _gateway.Client.GetAsync("a")).StatusCode);
        Assert.Equal((1, 0), (_new.Requests.Count, _old.Requests.Count));
    }

    private async Task<Task<string>[]> BeginPostsAsync(int count, string? key = null)
    {
        Task<string>[] posts = [.. Enumerable.Range(0, count).Select(index => PostAsync(key is null ? null : key + index))];
        await Wait.UntilAsync(() => _old.Requests.Count == count);
        Assert.DoesNotContain(posts, post => post.IsCompleted);
        return posts;
    }

    private async Task FinishAsync(Task<string>[] posts)
    {
        _released.SetResult(false);
        Assert.All(await Task.WhenAll(posts), body => Assert.Equal("stored by 1.0", body));
    }

    private async Task<string> PostAsync(string? key = null)
    {
        using HttpResponseMessage response = await _gateway.PutAsync("a", "body", key, HttpMethod.Post);
        return await response.Content.ReadAsStringAsync();
    }
}
