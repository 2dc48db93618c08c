using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Fencing;

/// <summary>The flows of a guest's clients, in connection tracking and in the flow cache. The gateway and its
/// successor's hooks are not clients. Its peers are, if the application has <see cref="RouteApplication.FencesPeers"/>.</summary>
internal sealed class GuestClients(RouterContext context, FlowCache? cache, RouteGuest guest, int link)
{
    private static readonly IPAddress Predecessor = IPAddress.Parse(WellKnown.PredecessorAddress);

    /// <summary>The guest.</summary>
    public RouteGuest Guest => guest;

    /// <summary>The interface index of the guest's link.</summary>
    public int Link => link;

    /// <summary>False once the guest has stopped or restarted.</summary>
    public bool HasLink => InterfaceCalls.Exists(link);

    private bool FencesPeers => guest.ApplicationEntry.FencesPeers;

    /// <summary>The clients of a version; null if it has no guest.</summary>
    public static GuestClients? Of(RouterContext context, FlowCache? cache, ReleaseKey key) =>
        context.Table.GuestOf(key) is { } guest && InterfaceCalls.Index(context.Options.LinkOf(guest)) is { } link
            ? new GuestClients(context, cache, guest, link)
            : null;

    /// <summary>The clients' entries in connection tracking. Reads the whole table, which takes milliseconds.</summary>
    public ConntrackEntry[] ReadTracked() => [.. Addresses().SelectMany(ConntrackEntry.Of).Where(IsClient)];

    /// <summary>Whether an entry belongs to a client of the guest.</summary>
    public bool IsClient(ConntrackEntry flow) => Addresses().Any(own => IsClient(flow, own));

    /// <summary>The open TCP connections among the given entries and in the flow cache.</summary>
    public ClientConnection[] Open(ConntrackEntry[] tracked) =>
        [
            .. (cache?.OpenConnections(link) ?? []).Where(IsClient).Select(ConnectionOf),
            .. tracked.Where(flow => flow.IsOpen).Select(ConnectionOf),
        ];

    /// <summary>Those of the given connections that are open and belong to clients.</summary>
    public List<ClientConnection> OpenAmong(IEnumerable<ConnectionKey> keys) =>
        [.. keys.Select(key => FindCached(key) ?? FindTracked(key)).OfType<ClientConnection>()];

    /// <summary>How long a connection has been open; null if the kernel does not know.</summary>
    public TimeSpan? AgeOf(ClientConnection connection) =>
        connection.Cached is { } cached
            ? cache?.AgeOf(link, cached)
            : context.Options.Time.GetUtcNow()
                - ConntrackEntry.Lookup(TransportProtocol.Tcp, connection.Guest, connection.TranslatedClient)?.Started;

    /// <summary>Deletes the given entries and those in the flow cache, and returns the TCP connections that were open.</summary>
    public ClientConnection[] Remove(ConntrackEntry[] tracked)
    {
        if (FencesPeers)
            context.DisconnectRelayedPeers?.Invoke(guest);
        foreach (ConntrackEntry flow in tracked)
            flow.Delete();
        cache?.Forget();
        return
        [
            .. (cache?.RemoveConnections(link, IsClient) ?? []).Select(ConnectionOf),
            .. tracked.Where(flow => flow.IsOpen).Select(ConnectionOf),
        ];
    }

    private ClientConnection? FindCached(ConnectionKey key) =>
        cache?.FindOpen(link, new IPEndPoint(context.Options.NodeAddress, key.Port), key.Remote) is { } cached && IsClient(cached)
            ? ConnectionOf(cached)
            : null;

    private ClientConnection? FindTracked(ConnectionKey key) =>
        Addresses().FirstOrDefault(address => address.AddressFamily == key.Remote.AddressFamily) is { } own
        && ConntrackEntry.Lookup(TransportProtocol.Tcp, new IPEndPoint(own, key.Port), key.Remote) is { IsOpen: true } flow
        && IsClient(flow, own)
            ? ConnectionOf(flow)
            : null;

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
            return (flow.Original.To.Port == flow.Reply.From.Port || FencesPeers)
                && !flow.Original.To.Address.Equals(own)
                && !flow.Original.To.Address.Equals(Predecessor);
        // A UDP server that sent first while it was the default receives that host's datagrams as replies.
        return flow.Protocol == TransportProtocol.Udp
            && flow.Original.From.Address.Equals(own)
            && IsManaged(TransportProtocol.Udp, flow.Reply.To.Port)
            && !flow.Reply.To.Address.Equals(own)
            && flow.Original.To.Equals(flow.Reply.From);
    }

    // Between peers, one end's managed port is translated to a version port. A client's own port changes only on a collision.
    private bool IsClient(CachedConnection connection) =>
        connection.Local.Port == connection.GuestPort
            ? connection.Remote.Port == connection.SeenPort || !IsManaged(TransportProtocol.Tcp, connection.SeenPort)
            : FencesPeers && IsManaged(TransportProtocol.Tcp, connection.GuestPort);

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
        )
        {
            Cached = cached,
        };
}
