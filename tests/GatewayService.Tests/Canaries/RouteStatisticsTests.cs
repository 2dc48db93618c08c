using System.Net.Sockets;
using System.Text;
using VersionManager.Contracts.Health;
using VersionManager.GatewayFakes;
using VersionManager.GatewayService.Statistics;
using VersionManager.GatewayService.Tests.Transparency;

namespace VersionManager.GatewayService.Tests.Canaries;

public sealed class RouteStatisticsTests
{
    [Theory]
    [InlineData("/", "GET /")]
    [InlineData("/orders/17/items/", "GET /orders/{id}/items/")]
    [InlineData("/assets/index-BxKqraZe.js", "GET /assets/{file}.js")]
    [InlineData("/css/site.css", "GET /css/site.css")]
    [InlineData("/users/ada@shop.test/\u001b[2J/it's", "GET /users/{id}/{id}/{id}")]
    public void Find_Path_HasPlaceholdersForData(string path, string route) =>
        Assert.Equal(route, new RouteCatalog(TimeProvider.System).Find("GET", path, 200).Name);

    [Theory]
    [InlineData("/{0}", 404, true)]
    [InlineData("/{0}", 500, true)]
    [InlineData("/blog/{0}/", 200, true)]
    [InlineData("/{0}/page", 200, false)]
    public void Find_EndlessNames_StaysBounded(string pattern, int status, bool leavesRoom)
    {
        (RouteCatalog catalog, Random random) = (new(TimeProvider.System), new(1));
        int routes = Enumerable
            .Range(0, 2000)
            .Select(_ => pattern.Replace("{0}", new(random.GetItems<char>("ghijklmn", 8)), StringComparison.Ordinal))
            .DistinctBy(path => catalog.Find("GET", path, status))
            .Count();

        Assert.InRange(routes, 1, RouteCatalog.Limit + 1);
        Assert.Equal(leavesRoom ? "GET /checkout" : "GET /{other}", catalog.Find("GET", "/checkout", 200).Name);
    }

    [Theory]
    [InlineData("OPTIONS / HTTP/1.0", true)]
    [InlineData("GET /status HTTP/1.1\r\nhost: shop.test\r\nconnection: close", true)]
    [InlineData("GET / HTTP/1.0\r\nUser-Agent: ELB-HealthChecker/2.0", true)]
    [InlineData("GET /healthz HTTP/1.0\r\nUser-Agent: Go-http-client/1.1", true)]
    [InlineData("GET / HTTP/1.0\r\nUser-Agent: ApacheBench/2.3", false)]
    [InlineData("GET / HTTP/1.1\r\nHost: n1:8080\r\nConnection: close", false)]
    public async Task Usage_Request_TellsHealthChecksFromClients(string head, bool isCheck)
    {
        await using FakeVersion version = await FakeVersion.StartNewAsync("1.0");
        await using TestGateway gateway = await Strategies.StartAsync("single", version.Gateway.Upstream);
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync("127.0.0.1", gateway.Port);
        await client.SendAsync(Encoding.ASCII.GetBytes(head + "\r\n\r\n"));
        await client.ReceiveAsync(new byte[1]);

        Assert.Equal(isCheck, Assert.Single((await gateway.UsageAsync(version)).Routes!).Kind == UrlKind.HealthCheck);
    }
}
