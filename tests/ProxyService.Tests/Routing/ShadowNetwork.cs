using VersionManager.Contracts.Shadows;
using VersionManager.Guests.Links;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>The routed network with offload, and on each node a shadow of 2.0 beside the real 2.0.</summary>
public sealed class ShadowNetwork : RoutedNetwork
{
    /// <summary>The shadow's name among a node's guests.</summary>
    public const string Shadow = "shadow";

    // Real versions have only 7000 to 7019. 40001 is in the ephemeral range.
    private static readonly string[] Ports = ["tcp/7000", "udp/7000", "tcp/7003", "tcp/8000", "tcp/8003", "tcp/40001"];

    protected override string[] Options => [];

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        string[] allowed = [$"{HostAddress}:5432", $"{HostAddress}:40002", "udp/10.77.9.0/24:53"];
        foreach (RoutedNode node in new[] { A, B })
        {
            var filter = new ShadowFilter(
                [.. Ports.Select(Contracts.ManagedPort.Parse)],
                [.. allowed.Select(OutboundRule.Parse)]
            );
            await node.AddGuestAsync(Shadow, 4, filter, node == A ? ["tcp/6379"] : []);
            await SetAsync(node);
        }
    }

    /// <summary>Applies a node's table with its shadow, which reaches <paramref name="predecessor"/>.</summary>
    internal static Task SetAsync(RoutedNode node, string? predecessor = null) =>
        node.Router.DoAsync(
            $"table {node.Table("1.0", "1.0", "2.0")} App.shadow:-:- App.shadow:2.0@{node.PrivateAddressOf(Shadow)}"
                + (predecessor is null ? " " : $":after-{node.PrivateAddressOf(predecessor)} ")
                + string.Join(' ', Ports.Select(port => $"{port}=App.shadow"))
        );
}
