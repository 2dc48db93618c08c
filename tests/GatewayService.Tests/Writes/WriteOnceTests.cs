using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.GatewayService.Upstream;

namespace VersionManager.GatewayService.Tests.Writes;

/// <summary>A write that ends without an answer reaches its version once, since nobody knows what the version did.</summary>
public sealed class WriteOnceTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Task _serving;
    private int _requests;

    public WriteOnceTests()
    {
        _listener.Start();
        _serving = ServeAsync();
    }

    private int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose() => _listener.Dispose();

    [Theory]
    [InlineData("POST")]
    [InlineData("PATCH")]
    [InlineData("GET")]
    public async Task Write_WithoutBodyAndAnswer_IsSentOnceAndUnknown(string method)
    {
        await using TestGateway gateway = await TestGateway.StartAsync();
        GatewayManifest manifest = new()
        {
            Listen = "tcp/8080",
            Upstream = Port,
            Reads = [],
            Writes = [.. GatewayManifest.DefaultWrites, new GatewayRule("GET", null)],
            Older = [],
            TimeoutSeconds = 20,
            Ordered = true,
        };
        await gateway.Daemon.PublishAsync(new GatewayRoute(new Version(1, 0), "127.0.0.1", false, manifest, null));
        using var request = new HttpRequestMessage(new HttpMethod(method), "a");
        using HttpResponseMessage response = await gateway.Client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Contains(
            "\"outcome\":\"Unknown\"",
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        Assert.Equal(1, await CountAsync());
    }

    [Fact]
    public async Task Upstream_PostWithoutBodyAndAnswer_IsSentOnce()
    {
        using var upstream = new UpstreamClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{Port}/");
        await Assert.ThrowsAnyAsync<HttpRequestException>(() =>
            upstream.Invoker.SendAsync(request, TestContext.Current.CancellationToken)
        );
        Assert.Equal(1, await CountAsync());
    }

    private async Task<int> CountAsync()
    {
        _listener.Stop();
        await _serving;
        return _requests;
    }

    /// <summary>Reads each request and closes its connection in good order, as a server does that ends.</summary>
    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                using TcpClient client = await _listener.AcceptTcpClientAsync();
                using var reader = new StreamReader(client.GetStream());
                if (await reader.ReadLineAsync() is null)
                    continue;
                while (await reader.ReadLineAsync() is { Length: > 0 }) { }
                _requests++;
            }
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException)
        {
            // The test has seen enough, and does not listen any more.
        }
    }
}
