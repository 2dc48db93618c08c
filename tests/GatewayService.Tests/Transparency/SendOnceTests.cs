using System.IO.Pipelines;
using System.Net;
using Microsoft.Extensions.Time.Testing;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Upstream;

namespace VersionManager.GatewayService.Tests.Transparency;

public sealed class SendOnceTests
{
    [Theory]
    [InlineData("single", "GET", "", 1)]
    [InlineData("single", "DELETE", "", 1)]
    [InlineData("single", "POST", "", 1)]
    [InlineData("none", "GET", "", 2)]
    [InlineData("none", "GET", "this is not HTTP\r\n\r\n", 1)]
    public async Task Request_NoValidResponse_IsNotRepeatedEndlessly(string strategy, string method, string reply, int times)
    {
        using var server = new RawServer(
            async (connection, _) =>
            {
                await connection.WriteAsync(reply);
                return false;
            }
        );
        await using TestGateway gateway = await Strategies.StartAsync(strategy, server.Port);

        RawMessage response = await RawConnection.ExchangeAsync(gateway.Port, new($"{method} / HTTP/1.1", [("Host", "a")]));

        Assert.Equal(("502", times), (response.Status, server.Requests.Count));
    }

    [Fact]
    public async Task Get_ServerExitsAfterReadingIt_DoesNotCountAsUnsent()
    {
        var exited = new TaskCompletionSource<bool>();
        using var server = new RawServer((_, _) => exited.Task);
        await using TestGateway gateway = await Strategies.StartAsync("single", server.Port);
        Task<HttpResponseMessage> request = gateway.Client.GetAsync("a");
        await Wait.UntilAsync(() => !server.Requests.IsEmpty);

        server.Dispose();
        exited.SetResult(false);

        Assert.Equal(HttpStatusCode.BadGateway, (await request).StatusCode);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(20_000)]
    public async Task Post_AfterASecondOfIdleTime_ArrivesWholeOnANewConnection(int length)
    {
        var bodies = new List<string>();
        using var server = new RawServer(
            async (connection, head) =>
            {
                bodies.Add((await connection.ReadBodyAsync(head)).Body);
                await connection.WriteAsync("HTTP/1.1 204 No Content\r\n\r\n");
                return true;
            }
        );
        var time = new FakeTimeProvider();
        using var upstream = new UpstreamClient(time);

        for (int i = 0; i < 2; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{server.Port}/");
            request.Content = new StreamedContent(PipeReader.Create(new System.Buffers.ReadOnlySequence<byte>(new byte[length])));
            using HttpResponseMessage response = await upstream.Invoker.SendAsync(request, CancellationToken.None);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([length, length], bodies.Select(body => body.Length));
        Assert.Distinct(server.Requests);
    }
}
