using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using VersionManager.Contracts.Control;
using VersionManager.GatewayFakes;

namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>The parts of HTTP/2 that gRPC needs: duplex streams, early headers and trailers.</summary>
public sealed class GrpcTests
{
    [Theory]
    [InlineData("single")]
    [InlineData("cutover")]
    [InlineData("none")]
    public async Task Call_Duplex_EchoesEachMessageAndEndsWithTrailers(string strategy)
    {
        await using FakeVersion echo = await StartEchoAsync("5");
        await using TestGateway gateway = await Strategies.StartAsync(strategy, echo.Gateway.Upstream);
        using var upload = new DuplexContent();
        using HttpResponseMessage response = await CallAsync(gateway, upload);
        Stream output = await upload.Opened.Task;
        using var input = new StreamReader(await response.Content.ReadAsStreamAsync());

        for (int i = 0; i < 3; i++)
        {
            await output.WriteAsync("ping\n"u8.ToArray());
            await output.FlushAsync();
            Assert.Equal("ping", await input.ReadLineAsync());
        }
        upload.Ended.SetResult();

        Assert.Empty(await input.ReadToEndAsync());
        Assert.Equal(["5"], response.TrailingHeaders.GetValues("grpc-status"));
    }

    [Theory]
    [InlineData("0", "0", "0", 0)]
    [InlineData("5", "5", "5", 0)]
    [InlineData("5", "0", "14", 1)]
    public async Task Call_TwoVersions_IsJudgedByItsTrailers(string oldStatus, string newStatus, string expected, int divergences)
    {
        await using FakeVersion older = await StartEchoAsync(oldStatus);
        await using FakeVersion newer = await StartEchoAsync(newStatus);
        await using TestGateway gateway = await Strategies.StartAsync("none", older.Gateway.Upstream, newer.Gateway.Upstream);

        using HttpResponseMessage response = await CallAsync(gateway, new StringContent("ping"));

        Assert.Equal(divergences == 0 ? "ping" : "", await response.Content.ReadAsStringAsync());
        Assert.Equal(expected, Messages.Grpc.StatusOf(response));
        Assert.Equal(divergences, (await gateway.DivergencesAsync()).Total);
    }

    [Theory]
    [InlineData("single", 1, "13", 1)]
    [InlineData("single", 1, "5", 0)]
    [InlineData("none", 2, "14", 1)]
    public async Task Call_StatusInTrailers_CountsOnlyServerErrors(string strategy, int versions, string status, int errors)
    {
        await using FakeVersion echo = await StartEchoAsync(status);
        await using TestGateway gateway = await Strategies.StartAsync(
            strategy,
            [.. Enumerable.Repeat(echo.Gateway.Upstream, versions)]
        );

        using HttpResponseMessage response = await CallAsync(gateway, new StringContent("ping"));
        await response.Content.LoadIntoBufferAsync();

        Assert.Equal(errors, (await gateway.UsageAsync(echo)).Requests!.Errors);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task Stream_LosesItsVersion_EndsAsUnavailable(int bytesBefore)
    {
        await using FakeVersion echo = await StartEchoAsync("0");
        await using TestGateway gateway = await Strategies.StartAsync("cutover", echo.Gateway.Upstream);
        using var upload = new DuplexContent();
        using HttpResponseMessage response = await CallAsync(gateway, upload);
        (Stream output, Stream input) = (await upload.Opened.Task, await response.Content.ReadAsStreamAsync());
        await output.WriteAsync(new byte[bytesBefore]);
        await output.FlushAsync();
        await input.ReadExactlyAsync(new byte[bytesBefore]);

        gateway.Daemon.Publish(new GatewayRoutes(0, [echo.Draining]) { IsExclusive = true, FenceMilliseconds = 0 });

        await input.CopyToAsync(Stream.Null);
        Assert.Equal("14", Messages.Grpc.StatusOf(response));
        upload.Ended.SetResult();
    }

    [Fact]
    public async Task Stream_SecondVersionNeedsItsWrites_IsCutOff()
    {
        await using FakeVersion echo = await StartEchoAsync("0");
        await using TestGateway gateway = await Strategies.StartAsync("none", echo.Gateway.Upstream);
        using var upload = new DuplexContent();
        using HttpResponseMessage response = await CallAsync(gateway, upload);

        await gateway.UseAsync("none", echo.Route, Strategies.RouteTo(echo.Gateway.Upstream, major: 2));

        await Assert.ThrowsAsync<HttpRequestException>(() => response.Content.ReadAsStringAsync());
        upload.Ended.SetResult();
    }

    [Theory]
    [InlineData("single")]
    [InlineData("none")]
    public async Task Request_ProtocolH2c_ReachesAnHttp2Server(string strategy)
    {
        await using FakeVersion echo = await StartEchoAsync("0");
        await using TestGateway gateway = await TestGateway.StartAsync();
        await gateway.UseAsync(strategy, Strategies.RouteTo(echo.Gateway.Upstream, protocol: "h2c"));

        Assert.Equal("ping", await (await gateway.PutAsync("a", "ping")).Content.ReadAsStringAsync());
        Assert.Empty(await gateway.Client.GetStringAsync("a"));
    }

    [Fact]
    public async Task Write_Http2ServersRespondBeforeReading_ReachesEveryVersionWhole()
    {
        // Larger than the flow control window, so the upload outlasts the response headers.
        string body = new('x', 4 << 20);
        await using FakeVersion older = await StartEarlyResponderAsync();
        await using FakeVersion newer = await StartEarlyResponderAsync();
        await using TestGateway gateway = await TestGateway.StartAsync();
        await gateway.UseAsync(
            "none",
            Strategies.RouteTo(older.Gateway.Upstream, major: 1, protocol: "h2c"),
            Strategies.RouteTo(newer.Gateway.Upstream, major: 2, protocol: "h2c")
        );

        using HttpResponseMessage response = await gateway.PutAsync("a", body);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.All([older, newer], version => Assert.Equal(body.Length, version.Store["/a"].Length));
    }

    [Fact]
    public async Task Write_Http2ServerRejectsWithoutReading_PassesItsResponseOn()
    {
        await using var version = new FakeVersion("1.0") { Protocols = HttpProtocols.Http2 };
        version.Before = context =>
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            return Task.FromResult(true);
        };
        await version.StartAsync();
        await using TestGateway gateway = await TestGateway.StartAsync();
        await gateway.UseAsync("none", Strategies.RouteTo(version.Gateway.Upstream, protocol: "h2c"));

        using HttpResponseMessage response = await gateway.PutAsync("a", new string('x', 4 << 20));

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    private static async Task<FakeVersion> StartEarlyResponderAsync()
    {
        var version = new FakeVersion("1.0") { Protocols = HttpProtocols.Http2 };
        version.Before = async context =>
        {
            await context.Response.Body.FlushAsync();
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            version.Store[context.Request.Path.Value!] = body.ToArray();
            return true;
        };
        await version.StartAsync();
        return version;
    }

    private static async Task<FakeVersion> StartEchoAsync(string status)
    {
        var echo = new FakeVersion("1.0") { Protocols = HttpProtocols.Http2 };
        echo.Before = async context =>
        {
            await context.Response.Body.FlushAsync();
            await context.Request.Body.CopyToAsync(context.Response.Body);
            context.Response.AppendTrailer("grpc-status", status);
            return true;
        };
        await echo.StartAsync();
        return echo;
    }

    private static Task<HttpResponseMessage> CallAsync(TestGateway gateway, HttpContent content)
    {
        content.Headers.ContentType = new("application/grpc");
        var request = new HttpRequestMessage(HttpMethod.Post, "Echo/Chat")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        return gateway.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private sealed class DuplexContent : HttpContent
    {
        public TaskCompletionSource<Stream> Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Ended { get; } = new();

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.FlushAsync();
            Opened.SetResult(stream);
            await Ended.Task;
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
