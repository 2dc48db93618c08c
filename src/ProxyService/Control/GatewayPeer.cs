using VersionManager.ProxyService.Gateways;

namespace VersionManager.ProxyService.Control;

/// <summary>A connection of a gateway, which may ask for what its own application's gateway needs, and nothing else.</summary>
/// <param name="process">The process at the other end.</param>
/// <param name="find">Returns the gateway that a process belongs to; null for none.</param>
internal sealed class GatewayPeer(int process, Func<int, GatewayRecord?> find)
{
    /// <summary>The gateway; known once <see cref="May"/> has allowed a request.</summary>
    public GatewayRecord? Record { get; private set; }

    /// <summary>Whether the gateway may ask for <paramref name="path"/>.</summary>
    public bool May(PathString path)
    {
        // Looked up each time until it is known: a gateway may connect before the daemon has recorded its start.
        Record ??= find(process);
        return Record?.Spec.Application is { } application
            && (path.Value == $"/v1/gateways/{application}" || path.Value == $"/v1/gateways/{application}/compensations");
    }
}
