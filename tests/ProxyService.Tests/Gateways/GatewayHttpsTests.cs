using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.GatewayFakes;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Gateways;

public sealed class GatewayHttpsTests : IAsyncLifetime
{
    private const string Route = "/v1/gateway-settings/store";

    private readonly string _pem = Path.GetTempFileName();
    private GatewayNode _node = null!;

    private static CancellationToken Cancellation => NodeHarness.Cancellation;

    public async ValueTask InitializeAsync()
    {
        WriteCertificate();
        _node = await GatewayNode.StartAsync();
    }

    public ValueTask DisposeAsync()
    {
        File.Delete(_pem);
        return _node.DisposeAsync();
    }

    [Theory]
    [InlineData(false, "2.0")]
    [InlineData(true, "1.1")]
    public async Task LateRequest_AfterAHandover_KeepsSchemeAndClient(bool isHttpsOnly, string httpVersion)
    {
        int port = isHttpsOnly ? _node.Port : FreePort.Reserve();
        await SetAsync(new SetGatewayRequest(_pem, HttpsPort: port));
        await RunEchoAsync();
        using HttpClient open = Connect(port, httpVersion);
        Assert.Equal("https 127.0.0.9 body", await PostAsync(open));

        await SetAsync(new SetGatewayRequest(TrustedProxies: ["127.0.0.0/8"]));
        await Wait.UntilAsync(async () =>
        {
            using HttpClient fresh = Connect(port, httpVersion);
            return await PostAsync(fresh) == "https 192.0.2.9, 127.0.0.9 body";
        });

        // Only the old process distrusts this client, so the result shows that the request went through it.
        Assert.Equal("https 127.0.0.9 body", await PostAsync(open));
    }

    [Fact]
    public async Task Set_OfAnHttpsPort_ReturnsOnceTheNewGatewayServes()
    {
        await RunEchoAsync();

        await SetAsync(new SetGatewayRequest(_pem, HttpsPort: FreePort.Reserve()));

        Assert.Null(_node.Daemon.GatewayProcesses.FaultOf(new("store", new(1, 0))));
    }

    [Fact]
    public async Task Gateway_WithoutAnyCertificate_WaitsForOne()
    {
        await SetAsync(new SetGatewayRequest(_pem, HttpsPort: _node.Port));
        await _node.StopDaemonAsync();
        File.Delete(_pem);
        File.Delete(_node.State + ".pem");
        await _node.StartDaemonAsync();

        await RunEchoAsync(waits: false);

        await Wait.UntilAsync(() => _node.Info is { State: GatewayState.Failed });
        Assert.Contains($"{_pem} does not exist", _node.Info!.Reason, StringComparison.Ordinal);
        WriteCertificate();
        using HttpClient client = Connect(_node.Port, "1.1");
        Assert.Equal("https 127.0.0.9 body", await PostAsync(client));
    }

    [Fact]
    public async Task Gateway_AfterTheSettingsWereLost_DoesNotServePlainText()
    {
        await SetAsync(new SetGatewayRequest(_pem, HttpsPort: _node.Port));
        await RunEchoAsync();
        await _node.StopDaemonAsync();
        foreach (string name in new[] { "settings.json", "settings-backup.json" })
            await File.WriteAllTextAsync(_node.Daemon.Data.File(name), "{", Cancellation);

        await _node.StartDaemonAsync();

        await Wait.UntilAsync(() => _node.Info is { State: GatewayState.Failed });
        await Assert.ThrowsAsync<HttpRequestException>(() => _node.Client.GetAsync(_node.Url, Cancellation));
        using HttpClient client = Connect(_node.Port, "1.1");
        Assert.Equal("https 127.0.0.9 body", await PostAsync(client));
    }

    [Fact]
    public async Task Set_InvalidChange_NamesTheCauseAndChangesNothing()
    {
        WriteCertificate(daysLeft: -1);
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        (SetGatewayRequest, string)[] cases =
        [
            (new(_pem, HttpsPort: _node.Port, TrustedProxies: ["10.0.0.1"]), "expired at"),
            (new(_pem, HttpsPort: ((IPEndPoint)other.LocalEndpoint).Port), "in use"),
            (new(_pem, HttpsPort: WellKnown.OverlayPort), "own port"),
            (new(_pem, DisableHttps: true), "at the same time"),
            (new("cert.pem"), "not an absolute path"),
            (new(HttpsPort: _node.Port), "has no certificate"),
            (new(TrustedProxies: ["lb.test"]), "not an IP address"),
        ];
        foreach ((SetGatewayRequest change, string cause) in cases)
            Assert.Contains(cause, $"{await _node.Daemon.RefusalAsync("POST", Route, Json(change))}", StringComparison.Ordinal);
        Assert.Empty(await _node.Daemon.GetAsync("/v1/gateway-settings", ContractsJson.Default.IReadOnlyListGatewaySettingsInfo));
    }

    private static string Json(SetGatewayRequest change) =>
        JsonSerializer.Serialize(change, ContractsJson.Default.SetGatewayRequest);

    private static HttpClient Connect(int port, string httpVersion)
    {
        SocketsHttpHandler handler = TestAuthority.CreateHandler();
        handler.ConnectCallback = async (_, cancellation) =>
        {
            var client = new TcpClient(IPEndPoint.Parse("127.0.0.9:0"));
            await client.ConnectAsync(IPAddress.Loopback, port, cancellation);
            return client.GetStream();
        };
        return new HttpClient(handler)
        {
            BaseAddress = new Uri($"https://127.0.0.1:{port}/"),
            DefaultRequestVersion = Version.Parse(httpVersion),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            DefaultRequestHeaders = { { "X-Forwarded-For", "192.0.2.9" } },
        };
    }

    private static async Task<string> PostAsync(HttpClient client)
    {
        using HttpResponseMessage response = await client.PostAsync("a", new StringContent("body"), Cancellation);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancellation);
    }

    private void WriteCertificate(int daysLeft = 1)
    {
        (string chain, string key) = TestAuthority.Issue(daysLeft);
        File.WriteAllText(_pem, chain + key);
    }

    private async Task SetAsync(SetGatewayRequest change)
    {
        (HttpStatusCode status, byte[] body) = await _node.Daemon.SendAsync("POST", Route, Json(change));
        Assert.True(status == HttpStatusCode.NoContent, Encoding.UTF8.GetString(body));
    }

    private async Task RunEchoAsync(bool waits = true)
    {
        FakeVersion version = await _node.RunAsync("1.0");
        version.Before = async context =>
        {
            IHeaderDictionary headers = context.Request.Headers;
            await context.Response.WriteAsync($"{headers["X-Forwarded-Proto"]} {headers["X-Forwarded-For"]} ");
            await context.Request.Body.CopyToAsync(context.Response.Body);
            return true;
        };
        if (waits)
            await _node.ServingAsync();
    }
}
