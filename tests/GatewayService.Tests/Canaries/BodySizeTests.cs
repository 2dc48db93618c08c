using VersionManager.Contracts.Health;
using VersionManager.GatewayFakes;
using VersionManager.GatewayService.Tests.Transparency;

namespace VersionManager.GatewayService.Tests.Canaries;

public sealed class BodySizeTests
{
    [Theory]
    [InlineData("single", "GET", 0, false, 0)]
    [InlineData("single", "GET", 5, false, 3)]
    [InlineData("single", "GET", 0, true, 0)]
    [InlineData("single", "GET", 5, true, 3)]
    [InlineData("cutover", "POST", 200_000, true, 11)]
    [InlineData("none", "GET", 0, true, 0)]
    [InlineData("none", "POST", 5, true, 3)]
    public async Task Usage_Body_IsCountedOnceBySize(string strategy, string method, int bytes, bool isChunked, int bucket)
    {
        BodySizes? bodies = await MeasureAsync(strategy, method, "a", 200, "text/html", bytes, isChunked);

        Assert.Equal(new long[bucket].Append(1), bodies?.Plain);
    }

    [Theory]
    [InlineData("HEAD", "a", 200, "text/html")]
    [InlineData("OPTIONS", "a", 200, "text/html")]
    [InlineData("GET", "a", 204, "text/html")]
    [InlineData("GET", "a", 304, "text/html")]
    [InlineData("GET", "healthz", 200, "text/html")]
    [InlineData("GET", "a", 200, "text/event-stream")]
    [InlineData("POST", "a", 200, "application/grpc-web")]
    public async Task Usage_ResponseThatNeedsNoBody_HasNoSize(string method, string path, int status, string type) =>
        Assert.Null(await MeasureAsync("single", method, path, status, type, 0, isChunked: false));

    private static async Task<BodySizes?> MeasureAsync(
        string strategy,
        string method,
        string path,
        int status,
        string type,
        int bytes,
        bool isChunked
    )
    {
        await using FakeVersion version = await FakeVersion.StartNewAsync("1.0");
        await using TestGateway gateway = await Strategies.StartAsync(strategy, version.Gateway.Upstream);
        version.Before = async context =>
        {
            (context.Response.StatusCode, context.Response.ContentType) = (status, type);
            context.Response.ContentLength = isChunked ? null : bytes;
            await context.Response.Body.FlushAsync();
            if (bytes > 0)
                await context.Response.Body.WriteAsync(new byte[bytes]);
            return true;
        };

        using var request = new HttpRequestMessage(HttpMethod.Parse(method), path);
        using HttpResponseMessage response = await gateway.Client.SendAsync(request);

        Assert.Equal((status, bytes), ((int)response.StatusCode, (await response.Content.ReadAsByteArrayAsync()).Length));
        return Assert.Single((await gateway.UsageAsync(version)).Routes!).Bodies;
    }
}
