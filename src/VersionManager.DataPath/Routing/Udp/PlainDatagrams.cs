using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Sockets;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Routing.Udp;

/// <summary>Guests' datagrams to programs that know no versions.</summary>
internal sealed unsafe class PlainDatagrams(RouterContext context)
{
    /// <summary>Sends a datagram without a header.</summary>
    public void Send(DatagramPath path, byte* payload, int length)
    {
        if (context.Options.Unmanaged == UnmanagedPolicy.Deny || NeedsHeader(path))
        {
            context.Usage.Dropped(DropReason.Denied);
            return;
        }

        // Sent as the guest itself: the kernel translates it as it does the next ones, which do not come here any more.
        int descriptor = FlowSockets.DatagramsFrom(path.Guest, path.GuestPort, reportErrors: false);
        if (descriptor < 0)
        {
            context.Usage.Dropped(DropReason.SendFailed);
            return;
        }

        SocketAddress4 address = new(path.Remote, path.RemotePort);
        if (LibC.SendTo(descriptor, payload, (nuint)length, MSG_DONTWAIT | MSG_NOSIGNAL, &address, SocketAddress4.Size) < 0)
            context.Usage.Dropped(DropReason.SendFailed);
        LibC.Close(descriptor);
    }

    // A shadow's link passes other datagrams only if the operator has allowed their destination.
    private bool NeedsHeader(DatagramPath path)
    {
        RouteTable table = context.Table;
        return table.GuestAt(path.Guest) is not { } guest
            || table.IsShadowPort(guest.ApplicationEntry.Id, TransportProtocol.Udp, path.RemotePort)
            || table.IsShadowPort(guest.ApplicationEntry.Id, TransportProtocol.Udp, path.GuestPort);
    }
}
