using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Membership;
using VersionManager.ProxyService.Metrics;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Control;

/// <summary><c>/v1/node</c>, <c>/v1/paths</c>, <c>/v1/peers</c>, <c>/v1/health</c> and <c>/v1/metrics</c>: the node
/// itself.</summary>
internal sealed class NodeEndpoints(
    Func<NodeInfo> node,
    IDataPath dataPath,
    NetworkHealth network,
    FleetWrites fleet,
    FleetMembership membership,
    DataFolder data,
    MetricsPage metrics
) : Endpoints
{
    public override void Map(IEndpointRouteBuilder routes)
    {
        // Describes the node, its capabilities and its warnings.
        routes.MapGet("/v1/node", Ok(Json.NodeInfo, _ => node()));
        // Lists the path that new flows take to each host and version, with the reason.
        routes.MapGet("/v1/paths", Ok(Json.IReadOnlyListPathInfo, _ => dataPath.Paths()));
        // Forgets a peer that is permanently gone, or a host that was mistaken for a node, like `vmproxy forget`.
        routes.MapDelete("/v1/peers/{address}", NoContent(Forget));
        // Fails with `NetworkDamaged` if rules or routes are missing, or with `DiskFull` if state is unsaved.
        routes.MapGet("/v1/health", CheckAsync);
        // Returns the metrics in Prometheus text format 0.0.4.
        routes.MapGet("/v1/metrics", RenderAsync);
    }

    private void Forget(HttpContext http)
    {
        string text = (string)http.Request.RouteValues["address"]!;
        if (!IPAddress.TryParse(text, out IPAddress? host) || host.AddressFamily != AddressFamily.InterNetwork)
            throw Requests.Invalid($"'{text}' is not a host's address.", "Write an IPv4 address, such as 10.0.0.7.");
        if (!dataPath.Forget(host))
            throw new RefusalException(
                ProblemCode.NotFound,
                $"This node does not take {host} for a node.",
                "GET /v1/paths says what hosts are taken for."
            );
        fleet.Forget(host);
        membership.Forget(host);
    }

    private Task CheckAsync(HttpContext http)
    {
        if (network.KernelFault is { } fault)
            throw new RefusalException(ProblemCode.NetworkDamaged, "This kernel cannot keep versions apart.", fault);
        if (network.Damage is { } damage)
            throw new RefusalException(
                ProblemCode.NetworkDamaged,
                $"The node's rules and routes could not be verified and put back: {damage}",
                "See the daemon's log, and fix the cause."
            );
        if (data.Health.Problem is { } unsaved)
            throw new RefusalException(
                ProblemCode.DiskFull,
                $"{unsaved} The daemon continues from memory.",
                "Free space on the node's disk, or repair it: the daemon saves its state as soon as it can."
            );
        if (network.Warnings is { Count: > 0 } warnings)
            return Answers.WriteAsync(http, new HealthWarnings(warnings), Json.HealthWarnings);
        http.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    private async Task RenderAsync(HttpContext http) =>
        await Answers.WriteBytesAsync(http, await metrics.RenderAsync(http.RequestAborted), MetricsPage.ContentType);
}
