using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing.Ip6;
using VersionManager.DataPath.Routing.Offload;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath;

/// <summary>The flows that one client, which sends no version headers, has with one version at this moment.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version that the kernel gives its messages to.</param>
/// <param name="Client">The client's address.</param>
/// <param name="OpenFlows">How many TCP flows are open; 0 where the kernel still tracks only ended ones, or datagrams.</param>
/// <param name="Idle">The time since its last packet, to the second; zero while a connection is open.</param>
public sealed record ClientFlows(string Application, Version Version, IPAddress Client, int OpenFlows, TimeSpan Idle = default)
{
    private static readonly uint Predecessor = Ipv4.ToUInt32(IPAddress.Parse(WellKnown.PredecessorAddress));

    /// <summary>Reads the clients' flows from connection tracking and the flow cache.</summary>
    internal static IReadOnlyList<ClientFlows> Read(RouteTable table, OffloadPlane? offload, Ip6Flows? ip6) =>
        [
            .. Of(TrackedFlows.Read(), offload?.CachedClients(table) ?? [], table),
            .. from client in ip6?.Clients(table) ?? []
            select new ClientFlows(client.Guest.Application, client.Guest.Version, client.Client, client.Streams, client.Idle),
        ];

    /// <summary>
    /// The clients' flows among the tracked ones: those that came to a managed port of the host. Another node's kernel sends to a
    /// version port, the gateway to the guest's own address, and a guest to its predecessor's.
    /// </summary>
    /// <param name="flows">What connection tracking knows: the kernel carries clients' flows without the daemon.</param>
    /// <param name="streams">The connections of clients that it does not know.</param>
    /// <param name="table">The guests.</param>
    internal static IReadOnlyList<ClientFlows> Of(
        IEnumerable<TrackedFlow> flows,
        IEnumerable<(RouteGuest Guest, uint Client, int Streams, TimeSpan Idle)> streams,
        RouteTable table
    ) =>
        [
            .. from flow in Tracked(flows, table).Concat(streams)
            group flow by (flow.Guest, flow.Client) into client
            select new ClientFlows(
                client.Key.Guest.Application,
                client.Key.Guest.Version,
                Ipv4.ToAddress(client.Key.Client),
                client.Sum(flow => flow.Streams),
                client.Min(flow => flow.Idle)
            ),
        ];

    private static IEnumerable<(RouteGuest Guest, uint Client, int Streams, TimeSpan Idle)> Tracked(
        IEnumerable<TrackedFlow> flows,
        RouteTable table
    ) =>
        from flow in flows
        where flow.DestinationPort == flow.AnswererPort
        where flow.Destination != flow.Answerer && flow.Destination != Predecessor
        let guest = table.GuestAt(flow.Answerer)
        where guest is not null
        select (guest, flow.Source, flow.IsOpenStream ? 1 : 0, flow.Idle);
}
