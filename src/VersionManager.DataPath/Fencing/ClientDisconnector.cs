using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Fencing;

/// <summary>Disconnects the clients of a guest. Its peers, the gateway and its successor's hooks stay connected.</summary>
/// <remarks>
/// A client reaches a guest that is not the default only through an entry in connection tracking or in the flow cache. Deleting
/// these entries leaves no rule to maintain, so the result outlasts a daemon restart and a firewall flush.
/// </remarks>
internal sealed class ClientDisconnector(RouterContext context, FlowCache? cache, RouteGuest guest)
{
    private const int MaximalPasses = 5;
    private static readonly IPAddress Predecessor = IPAddress.Parse(WellKnown.PredecessorAddress);

    /// <summary>Disconnects the clients of a version, and returns how many TCP connections were open. Blocks meanwhile.</summary>
    /// <exception cref="IOException">Clients still reach the version.</exception>
    public static int Run(RouterContext context, FlowCache? cache, ReleaseKey key) =>
        context.Table.GuestOf(ApplicationHash.Of(key.Application), VersionCode.Encode(key.Version)) is { } guest
            ? new ClientDisconnector(context, cache, guest).Run()
            : 0;

    private int Run()
    {
        if (InterfaceCalls.Index(context.Options.LinkOf(guest)) is not { } link)
            return 0;
        // Capture first: the node resets a guest that sends on a deleted connection, and its sequence numbers would be lost.
        using var sockets = new SegmentSockets();
        sockets.Capture(link);
        HashSet<ClientConnection> disconnected = [];
        for (int pass = 0; pass < MaximalPasses; pass++)
        {
            ConntrackEntry[] tracked =
            [
                .. Addresses().SelectMany(own => ConntrackEntry.Of(own).Where(flow => IsClient(flow, own))),
            ];
            foreach (ConntrackEntry flow in tracked)
                flow.Delete();
            cache?.Forget();
            ClientConnection[] open =
            [
                .. (cache?.RemoveConnections(link, IsClient) ?? []).Select(ConnectionOf),
                .. tracked.Where(flow => flow.IsOpen).Select(ConnectionOf),
            ];
            if (tracked.Length == 0 && open.Length == 0)
                return disconnected.Count;
            new ConnectionReset(sockets, open).Run();
            disconnected.UnionWith(open);
        }
        throw new IOException($"Clients still reach {guest.Application} {guest.Version} after their connections were reset.");
    }

    private IEnumerable<IPAddress> Addresses()
    {
        yield return guest.PrivateAddress;
        if (guest.HasIp6 && context.Options.Ip6Address is { } host)
            yield return Ip6PrivateAddress.Of(host, PrivateAddress.SlotOf(guest.PrivateAddress));
    }

    private bool IsClient(ConntrackEntry flow, IPAddress own)
    {
        // Peers connect to a version port, the gateway to the private address, and hooks to the predecessor address.
        if (flow.Reply.From.Address.Equals(own))
            return flow.Original.To.Port == flow.Reply.From.Port
                && !flow.Original.To.Address.Equals(own)
                && !flow.Original.To.Address.Equals(Predecessor);
        // A UDP server that sent first while it was the default receives that host's datagrams as replies.
        return flow.Protocol == TransportProtocol.Udp
            && IsManaged(TransportProtocol.Udp, flow.Reply.To.Port)
            && !flow.Reply.To.Address.Equals(own)
            && flow.Original.To.Equals(flow.Reply.From);
    }

    // Between peers, one end's managed port is translated to a version port. A client's own port changes only on a collision.
    private bool IsClient(CachedConnection connection) =>
        connection.Local.Port == connection.GuestPort
        && (connection.Remote.Port == connection.SeenPort || !IsManaged(TransportProtocol.Tcp, connection.SeenPort));

    private bool IsManaged(TransportProtocol protocol, int port) =>
        context.Table.OwnerOf(protocol, port)?.Name == guest.Application;

    private static ClientConnection ConnectionOf(ConntrackEntry flow) =>
        new(flow.Original.From, flow.Original.To, flow.Reply.To, flow.Reply.From);

    private ClientConnection ConnectionOf(CachedConnection cached) =>
        new(
            cached.Remote,
            cached.Local,
            new IPEndPoint(cached.Remote.Address, cached.SeenPort),
            new IPEndPoint(guest.PrivateAddress, cached.GuestPort)
        );
}
