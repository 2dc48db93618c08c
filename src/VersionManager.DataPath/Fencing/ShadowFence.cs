using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Fencing;

/// <summary>Disconnects shadows from predecessors that they may no longer reach.</summary>
/// <remarks>Both ends are reset, because an idle connection could keep a lock or a snapshot in the real version.</remarks>
internal static class ShadowFence
{
    private static readonly IPAddress Predecessor = IPAddress.Parse(WellKnown.PredecessorAddress);

    /// <summary>Blocks until the flows are gone. The kernel must already have the rules of <paramref name="now"/>.</summary>
    public static void Close(RouterOptions options, RouteTable before, RouteTable now)
    {
        foreach (RouteGuest shadow in before.Shadows)
        {
            if (shadow.Predecessor is { } source && !source.Equals(now.GuestAt(shadow.Address)?.Predecessor))
                Disconnect(shadow, InterfaceCalls.Index(options.LinkOf(PrivateAddress.SlotOf(source))));
        }
    }

    private static void Disconnect(RouteGuest shadow, int? sourceLink)
    {
        ConntrackEntry[] flows =
        [
            .. ConntrackEntry.Of(shadow.PrivateAddress).Where(f => f.Original.To.Address.Equals(Predecessor)),
        ];
        foreach (ConntrackEntry flow in flows)
            flow.Delete();
        ClientConnection[] open =
        [
            .. from flow in flows
            where flow.IsOpen
            select new ClientConnection(flow.Original.From, flow.Original.To, flow.Reply.To, flow.Reply.From),
        ];
        if (open.Length == 0 || sourceLink is not { } link)
            return;
        try
        {
            using var sockets = new SegmentSockets();
            sockets.Capture(link);
            new ConnectionReset(sockets, open).Run();
        }
        catch (SocketException) when (!InterfaceCalls.Exists(link))
        {
            // The predecessor has stopped, which closed its connections.
        }
    }
}
