using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// Datagram flows that began before the rules knew the version that serves their port: while the host itself had the port, or
/// another program had taken the rules away. As long as such a flow lasts, connection tracking treats it as its first datagram.
/// </summary>
internal static class EarlierDatagrams
{
    /// <summary>Has the rules decide anew where datagrams go that came to guests which are ending: some clients send from one
    /// port for ever.</summary>
    /// <param name="before">The earlier table, in which those guests serve.</param>
    /// <param name="now">The table that the rules have now.</param>
    public static void ForgetEnding(RouteTable before, RouteTable now)
    {
        HashSet<uint> guests =
        [
            .. before
                .Guests.Where(guest => guest.Ready && now.GuestAt(guest.Address) is { Ready: false })
                .Select(guest => guest.Address),
        ];
        if (guests.Count > 0)
            ForgetUdp(flow => guests.Contains(flow.Answerer));
    }

    /// <summary>Sends the UDP clients of a version that was rolled back, but still runs, to the older version.</summary>
    public static void ForgetDemoted(RouteTable before, RouteTable now)
    {
        HashSet<uint> guests =
        [
            .. from guest in before.Guests
            where guest.IsDefault || guest.Canary is not null
            where
                now.GuestAt(guest.Address) is { Canary: null } next
                && next.ApplicationEntry.Default is { } active
                && active < next.Version
            select guest.Address,
        ];
        // Peers send to version ports, and stay.
        if (guests.Count > 0)
            ForgetUdp(flow => guests.Contains(flow.Answerer) && flow.DestinationPort == flow.AnswererPort);
    }

    /// <summary>Has the rules decide such flows of these ports anew. The other flows go on.</summary>
    public static void Forget(IEnumerable<DefaultGuest> serving)
    {
        Dictionary<ushort, uint> guests = serving
            .Where(served => served.Port.Protocol == TransportProtocol.Udp)
            .ToDictionary(served => (ushort)served.Port.Port, served => served.Guest);
        if (guests.Count == 0)
            return;
        HashSet<uint> own =
        [
            .. HostSockets.Addresses().Where(a => a.AddressFamily == AddressFamily.InterNetwork).Select(Ipv4.ToUInt32),
        ];
        ForgetUdp(flow => IsOfHost(flow) || IsOfGuest(flow));

        // What the host's own program sent or got at the port.
        bool IsOfHost(TrackedFlow flow) =>
            (guests.ContainsKey(flow.DestinationPort) && flow.Answerer == flow.Destination && own.Contains(flow.Destination))
            || (guests.ContainsKey(flow.SourcePort) && own.Contains(flow.Source));

        // What leaves without the host's address, or from another port than the one that peers know.
        bool IsOfGuest(TrackedFlow flow) =>
            guests.TryGetValue(flow.SourcePort, out uint guest)
            && flow.Source == guest
            && flow.AnswererPort == flow.DestinationPort
            && (flow.Seen == flow.Source || flow.SeenPort != flow.SourcePort);
    }

    private static void ForgetUdp(Func<TrackedFlow, bool> which)
    {
        foreach (TrackedFlow flow in TrackedFlows.Read())
            if (flow.Protocol == (byte)TransportProtocol.Udp && which(flow))
                Conntrack.Forget(flow);
    }
}
