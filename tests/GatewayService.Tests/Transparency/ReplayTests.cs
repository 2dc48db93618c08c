using System.Text.Json.Nodes;

namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>Who gets the stored response of an idempotency key.</summary>
public sealed class ReplayTests : IDisposable
{
    private readonly RawServer _server = RawServer.Responding(
        "HTTP/1.1 303 See Other\r\nLocation: /K\u00f6ln\r\nSet-Cookie: id=1\r\nTransfer-Encoding: chunked\r\n\r\n"
            + "2\r\nok\r\n0\r\n\r\n"
    );

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData("none", "none")]
    [InlineData("cutover", "cutover")]
    [InlineData("none", "single")]
    public async Task Retry_OfARedirectedPost_IsReplayedWithoutItsCookie(string before, string after)
    {
        await using TestGateway gateway = await Strategies.StartAsync(before, _server.Port);
        Assert.Equal("id=1", (await PostAsync(gateway, ("Cookie", "a=1"), ("X-Request-Id", "1")))["Set-Cookie"]);
        await gateway.UseAsync(after, Strategies.RouteTo(_server.Port));

        RawMessage retry = await PostAsync(gateway, ("Cookie", "a=1"), ("X-Request-Id", "2"));

        Assert.Equal(("303", "/K\u00f6ln", "ok", null), (retry.Status, retry["Location"], retry.Body, retry["Set-Cookie"]));
        Assert.Single(_server.Requests);
    }

    [Theory]
    [InlineData("Cookie")]
    [InlineData("X-Api-Key")]
    [InlineData("Remote-User")]
    public async Task Key_OtherCredentials_IsRejected(string header)
    {
        await using TestGateway gateway = await Strategies.StartAsync("none", _server.Port);
        await PostAsync(gateway, (header, "alice"));

        Assert.Equal("422", (await PostAsync(gateway, (header, "bob"))).Status);
        Assert.Equal("422", (await PostAsync(gateway)).Status);
    }

    [Fact]
    public async Task Key_StoredWithoutOwner_IsReplayedOnlyWithoutCookies()
    {
        await using TestGateway gateway = await Strategies.StartAsync("none", _server.Port);
        await PostAsync(gateway);
        await gateway.StopGatewayAsync();
        string path = Path.Combine(gateway.DataFolder, "keys.jsonl");
        JsonObject record = JsonNode.Parse(File.ReadLines(path).Last())!.AsObject();
        Assert.True(record.Remove("owner"));
        record["answer"]!["headers"] = JsonNode.Parse("""[{"name":"Set-Cookie","values":["id=1"]}]""");
        File.WriteAllLines(path, [record.ToJsonString()]);
        await gateway.StartGatewayAsync();

        RawMessage retry = await PostAsync(gateway);

        Assert.Equal(("ok", null), (retry.Body, retry["Set-Cookie"]));
        Assert.Equal("422", (await PostAsync(gateway, ("Cookie", "bob"))).Status);
        Assert.Single(_server.Requests);
    }

    [Fact]
    public async Task Post_OneVersionRedirectsToItsLoginPage_IsADivergence()
    {
        using RawServer stores = RawServer.Responding("HTTP/1.1 204 No Content\r\n\r\n");
        using RawServer redirects = RawServer.Responding("HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n");
        await using TestGateway gateway = await Strategies.StartAsync("none", stores.Port, redirects.Port);

        Assert.Equal("502", (await PostAsync(gateway)).Status);
        Assert.Equal(1, (await gateway.DivergencesAsync()).Total);
    }

    private static Task<RawMessage> PostAsync(TestGateway gateway, params (string, string)[] headers) =>
        RawConnection.ExchangeAsync(
            gateway.Port,
            new("POST /orders HTTP/1.1", [("Host", "a"), ("Idempotency-Key", "k"), .. headers])
        );
}
