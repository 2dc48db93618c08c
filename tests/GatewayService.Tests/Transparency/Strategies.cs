using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>Routes for each strategy.</summary>
internal static class Strategies
{
    public static GatewayRoute RouteTo(int port, int major = 1, string? protocol = null) =>
        new(
            new Version(major, 0),
            "127.0.0.1",
            false,
            new GatewayManifest
            {
                Listen = "tcp/8080",
                Upstream = port,
                Protocol = protocol,
                Reads = GatewayManifest.DefaultReads,
                Writes = GatewayManifest.DefaultWrites,
                Older = GatewayManifest.DefaultOlder,
                TimeoutSeconds = 60,
                Ordered = true,
            }
        );

    public static Task UseAsync(this TestGateway gateway, string strategy, params GatewayRoute[] routes) =>
        gateway.Daemon.AppliedAsync(
            gateway.Daemon.Publish(
                new GatewayRoutes(0, routes) { IsSingle = strategy == "single", IsExclusive = strategy == "cutover" }
            )
        );

    /// <summary>Starts a gateway with one version for each port.</summary>
    public static async Task<TestGateway> StartAsync(string strategy, params int[] ports)
    {
        TestGateway gateway = await TestGateway.StartAsync(options =>
            options with
            {
                Hold = options.Hold with { Settle = TimeSpan.FromMilliseconds(200) },
            }
        );
        await gateway.UseAsync(strategy, [.. ports.Select((port, index) => RouteTo(port, index + 1))]);
        return gateway;
    }
}
